/* A leader that keeps running, and two followers that may at any time be told that it has died (docs/design/failover.md). Neither follower has the
   setting for lease reads. Time passes in ticks, and each timer holds the ticks that are left. */
#define TIMEOUT 3
#define TICK(timer) timer = (timer > 0 -> timer - 1 : 0)

bool readsByLease;
byte lease;

/* What the last round of heartbeats is still worth. Only its timely answers matter: an earlier round gives a shorter lease. */
byte roundLeft;
bool hasAnswered[2];

byte hears[2];
byte promised[2];
bool hasNotice[2];
bool isTermDurable[2];

/* What is true, whatever the follower believes: it has heard the leader lately, and has had no reason to doubt it since. */
byte isConnected[2];

#ifdef MUTATE_NOTICE_ALWAYS_WAIVES
#define IS_WAIVED(f) hasNotice[f]
#elif defined(MUTATE_WAIVED_WITHOUT_NOTICE)
#define IS_WAIVED(f) (!hasNotice[f] || !readsByLease)
#else
#define IS_WAIVED(f) (hasNotice[f] && !readsByLease)
#endif
#ifdef MUTATE_LEASE_BEFORE_DURABLE_TERM
#define COUNTS(f) hasAnswered[f]
#else
#define COUNTS(f) (hasAnswered[f] && isTermDurable[f])
#endif
#ifdef MUTATE_RESTART_FORGETS
#define PROMISE_AT_START(f) 0
#else
#define PROMISE_AT_START(f) (isTermDurable[f] -> TIMEOUT : 0)
#endif
#define MAY_VOTE(f) (hears[f] == 0 && promised[f] == 0)

inline hear(f) {
    hears[f] = TIMEOUT;
    isConnected[f] = TIMEOUT;
    promised[f] = (IS_WAIVED(f) -> 0 : TIMEOUT)
}

inline follower(f) {
    if
    :: d_step { hear(f); hasAnswered[f] = true }    /* A heartbeat. */
    :: d_step { hear(f); isTermDurable[f] = true }    /* An append. */
    :: d_step { hasNotice[f] = true; hear(f) }
    :: d_step { COUNTS(f) && readsByLease && roundLeft > lease -> lease = roundLeft }
    :: d_step { hears[f] = 0; isConnected[f] = 0; hasNotice[f] = false; promised[f] = PROMISE_AT_START(f) }    /* A restart. */
    :: d_step { hears[f] = 0; isConnected[f] = 0 }    /* It learns of a later term. */
    :: d_step { isConnected[f] = 0;    /* A hint. */
        if
        :: hasNotice[f] && promised[f] == 0 ->
            hears[f] = 0;
#ifdef MUTATE_HINT_IS_PASSED_ON
            hears[1 - f] = 0
#endif
        :: else
        fi }
    fi
}

active proctype cluster() {
    if
    :: readsByLease = true
    :: skip
    fi;
    do
    :: d_step { roundLeft = TIMEOUT; hasAnswered[0] = false; hasAnswered[1] = false }
    :: follower(0)
    :: follower(1)
    :: d_step { TICK(lease); TICK(roundLeft); TICK(hears[0]); TICK(hears[1]); TICK(promised[0]); TICK(promised[1]); TICK(isConnected[0]); TICK(isConnected[1]) }
    :: d_step { MAY_VOTE(0) && MAY_VOTE(1) -> assert(lease == 0); assert(isConnected[0] == 0 && isConnected[1] == 0) }
    od
}
