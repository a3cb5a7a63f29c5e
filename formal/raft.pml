/*
 * The rules of Veche's Raft core as a model of its own, checked exhaustively by spin (see README.md).
 *
 * Three servers. The network is the set of everything that was ever said: what a candidate asked, who granted it what, what the leader of a term
 * has in its log and what was acknowledged to it. Any of it may be heard at any later time, any number of times, or never. So loss, delay,
 * repetition and reordering need no actions of their own.
 *
 * -DMUTATE_... takes one rule out; each must then be caught:
 *   MUTATE_ACK_BEFORE_SYNC   entries are acknowledged before they are durable
 *   MUTATE_VOTE_NOT_DURABLE  a vote is given before it is durable
 *   MUTATE_COMMIT_UNCLAMPED  a follower takes the leader's commit index beyond what the message has verified
 *   MUTATE_ANY_LOG           votes are given whatever the candidate's log holds (Raft 5.4.1)
 *   MUTATE_SYNC_NOT_OWN      a leader counts its own entries before they are durable
 *
 * -DREADS=1 adds one linearizable read at any server, and these rules:
 *   MUTATE_READ_OF_ANY_TERM  a follower's request confirms a leader of another term
 *   MUTATE_READ_BEFORE_TERM  a leader grants reads before an entry of its term is committed
 *   MUTATE_READ_ALONE        a leader grants a read that no other voter has confirmed, as its own or a learner's
 *
 * -DEARLY=1 lets leaders announce what they hold durably, and followers commit on that. With a read, the first leader appends a second entry:
 *   MUTATE_EARLY_LEADER_UNSYNCED    a leader announces entries that are not durable
 *   MUTATE_EARLY_FOLLOWER_UNSYNCED  a follower counts its own entries before they are durable
 *   MUTATE_EARLY_ANY_TERM           a follower commits an entry that is not of its leader's term
 *   MUTATE_EARLY_ALONE              a follower commits although it and the announcer are no quorum
 *   MUTATE_EARLY_READ_AT_COMMIT     a leader grants reads at its commit index, and not at what it has announced
 */
#ifndef TERMS
#define TERMS 2         /* 2 or 3 */
#endif
#ifndef CRASHES
#define CRASHES 1
#endif
#ifndef READS
#define READS 0
#endif
#ifndef EARLY
#define EARLY 0
#endif
#define N 3
#define ROOM 5          /* a log of at most TERMS + EARLY entries, counted from 1 */
#define NOBODY 3

#define FOLLOWER 0
#define CANDIDATE 1
#define LEADER 2

/* What a server has in memory. */
byte role[N];
byte term[N];
byte vote[N] = NOBODY;
byte length[N];
byte verified[N];       /* how far its log is known to equal that of the leader of its term */
byte commit[N];

/* What is on its disk. */
byte durableTerm[N];
byte durableVote[N] = NOBODY;
byte durableLen[N];     /* what it has promised to keep; it may hold more */

/* Logs as terms of entries: [server * ROOM + index]. */
byte log[15];
byte durableLog[15];

/* What was ever said: by candidates [term * N + server], by voters, and by the leader of each term. */
bit asked[15];
byte askedLastTerm[15];
byte askedLastIndex[15];
byte granted[15];       /* a bit for each voter */
byte leaderOf[5] = NOBODY;
byte leaderLen[5];
byte leaderLog[25];     /* [term * ROOM + index] */
byte leaderCommit[5];
byte announced[5];      /* how far the leader of a term has said to hold its log durably */
byte acknowledged[15];  /* [term * N + server] */

/* What was committed: the term of each entry, and the term in which it was. Kept by nobody but the properties. */
byte committed[5];
byte committedIn[5];
byte crashes;
bit someoneCampaigned;

/* The read: where and in which term it began, the last index that was committed anywhere by then, and whether another voter has confirmed that term since. */
byte reader = NOBODY;
byte readTerm;
byte readNeeds;
bit readConfirmed;

#define LOG(s, i) log[(s) * ROOM + (i)]
#define DISK(s, i) durableLog[(s) * ROOM + (i)]
#define SAID(t, s) [(t) * N + (s)]
#define LAST_TERM(s) (length[s] > 0 -> LOG(s, length[s]) : 0)
#define LEADERLOG(t, i) leaderLog[(t) * ROOM + (i)]

/* The rules that can be taken out. */
#ifdef MUTATE_ANY_LOG
#define UP_TO_DATE(c, t, s) true
#else
#define UP_TO_DATE(c, t, s) (askedLastTerm SAID(t, c) > LAST_TERM(s) || (askedLastTerm SAID(t, c) == LAST_TERM(s) && askedLastIndex SAID(t, c) >= length[s]))
#endif
#ifdef MUTATE_VOTE_NOT_DURABLE
#define VOTE_IS_DURABLE false
#else
#define VOTE_IS_DURABLE true
#endif
#ifdef MUTATE_COMMIT_UNCLAMPED
#define CLAMP(k, m, end) (k < end -> k : end)
#else
#define CLAMP(k, m, end) (k < m -> k : m)
#endif
#ifdef MUTATE_ACK_BEFORE_SYNC
#define ACK_AFTER_SYNC false
#else
#define ACK_AFTER_SYNC true
#endif
#ifdef MUTATE_SYNC_NOT_OWN
#define OWN_AFTER_SYNC false
#else
#define OWN_AFTER_SYNC true
#endif
#ifdef MUTATE_READ_OF_ANY_TERM
#define IN_TERM(s, t) true
#else
#define IN_TERM(s, t) (term[s] == t)
#endif
#ifdef MUTATE_READ_BEFORE_TERM
#define HAS_COMMITTED_IN_TERM(s) true
#else
#define HAS_COMMITTED_IN_TERM(s) (commit[s] > 0 && OF_THIS_TERM(s, commit[s]))
#endif
#ifdef MUTATE_READ_ALONE
#define HAS_READ_QUORUM(s) true
#else
#define HAS_READ_QUORUM(s) (reader != s || readConfirmed)
#endif
#ifdef MUTATE_EARLY_LEADER_UNSYNCED
#define ANNOUNCE_AFTER_SYNC false
#else
#define ANNOUNCE_AFTER_SYNC true
#endif
#ifdef MUTATE_EARLY_FOLLOWER_UNSYNCED
#define EARLY_AFTER_SYNC false
#else
#define EARLY_AFTER_SYNC true
#endif
#ifdef MUTATE_EARLY_ANY_TERM
#define IS_LEADERS(s, x) true
#else
#define IS_LEADERS(s, x) OF_THIS_TERM(s, x)
#endif
#ifdef MUTATE_EARLY_ALONE
#define IS_TWO(s) true
#else
#define IS_TWO(s) (leaderOf[term[s]] != s)
#endif
#ifdef MUTATE_EARLY_READ_AT_COMMIT
#define READ_INDEX(s) commit[s]
#else
#define READ_INDEX(s) (announced[term[s]] > commit[s] -> announced[term[s]] : commit[s])
#endif
#define OF_THIS_TERM(s, x) (LOG(s, x) == term[s])      /* Raft 5.4.2 */

/* Scratch, set back to 0 at the end of each step so that it does not multiply states. */
byte i, m, n, k;

inline persistVote(x)
{
    durableTerm[x] = term[x];
    durableVote[x] = vote[x]
}

/* Without crashes the disk is never read, and would only multiply states. */
inline persistLog(x)
{
#if CRASHES == 0
    skip
#else
    i = 1;
    do
    :: i < ROOM -> DISK(x, i) = LOG(x, i); i++
    :: else -> break
    od;
    durableLen[x] = length[x]
#endif
}

inline enterTerm(x, newTerm)
{
    if
    :: newTerm > term[x] -> term[x] = newTerm; vote[x] = NOBODY; verified[x] = 0; role[x] = FOLLOWER; persistVote(x)
    :: else
    fi
}

inline commitThrough(x, last)
{
    do
    :: commit[x] < last ->
        commit[x]++;
        if
        :: committed[commit[x]] == 0 -> committed[commit[x]] = LOG(x, commit[x]); committedIn[commit[x]] = term[x]
        :: else -> assert(committed[commit[x]] == LOG(x, commit[x]))      /* state machine safety */
        fi
    :: else -> break
    od
}

/* The largest search has one candidate a term. The others have contested elections. */
#define MAY_CAMPAIGN(t) (!(EARLY && READS) || !(asked SAID(t, 0) || asked SAID(t, 1) || asked SAID(t, 2)))

/* An election timeout. The first to campaign is server 0: which one it is makes no difference. */
#define CAMPAIGN(s) \
    :: role[s] != LEADER && term[s] < TERMS && (s == 0 || someoneCampaigned) && MAY_CAMPAIGN(term[s] + 1) -> \
        someoneCampaigned = 1; \
        term[s]++; vote[s] = s; role[s] = CANDIDATE; verified[s] = 0; \
        persistVote(s); \
        asked SAID(term[s], s) = 1; \
        askedLastIndex SAID(term[s], s) = length[s]; \
        askedLastTerm SAID(term[s], s) = LAST_TERM(s); \
        granted SAID(term[s], s) = 1 << s

/* Word of a campaign, and a vote, at any time after it was asked for. */
#define GRANT(s, c, t) \
    :: asked SAID(t, c) && (t > term[s] || (t == term[s] && role[s] == FOLLOWER && vote[s] == NOBODY && UP_TO_DATE(c, t, s))) -> \
        enterTerm(s, t); \
        if \
        :: UP_TO_DATE(c, t, s) -> \
            vote[s] = c; \
            if :: VOTE_IS_DURABLE -> persistVote(s) :: else fi; \
            granted SAID(t, c) = granted SAID(t, c) | (1 << s) \
        :: else \
        fi

/* A candidate has a majority. A leader begins with an entry of its own term. */
#define WIN(s) \
    :: role[s] == CANDIDATE && (granted SAID(term[s], s) == 3 || granted SAID(term[s], s) >= 5) -> \
        assert(leaderOf[term[s]] == NOBODY || leaderOf[term[s]] == s);      /* election safety */ \
        i = 1; \
        do \
        :: i < ROOM -> \
            assert(committed[i] == 0 || committedIn[i] >= term[s] || LOG(s, i) == committed[i]);      /* leader completeness */ \
            i++ \
        :: else -> break \
        od; \
        role[s] = LEADER; \
        leaderOf[term[s]] = s; \
        length[s]++; \
        LOG(s, length[s]) = term[s]; \
        leaderLen[term[s]] = length[s]; \
        i = 1; \
        do \
        :: i <= length[s] -> LEADERLOG(term[s], i) = LOG(s, i); i++ \
        :: else -> break \
        od

/* No read's index depends on what a follower has heard to be committed. The largest search leaves that out. */
#define HEARS_OF_COMMITS !(EARLY && READS)

/* An append with the entry after p, or the empty one after the leader's last, and a commit index that the leader has had. */
#define APPEND(s, t, p) \
    :: leaderOf[t] != NOBODY && leaderOf[t] != s && t >= term[s] && p <= leaderLen[t] -> \
        m = (p < leaderLen[t] -> p + 1 : p); \
        if :: HEARS_OF_COMMITS -> k = leaderCommit[t] :: k = 0 fi; \
        enterTerm(s, t); \
        role[s] = FOLLOWER; \
        if \
        :: p == 0 || (p <= length[s] && LOG(s, p) == LEADERLOG(t, p)) -> \
            if \
            :: m > p && m <= length[s] && LOG(s, m) != LEADERLOG(t, m) -> \
                assert(commit[s] < m);      /* nothing committed is removed */ \
                do :: length[s] >= m -> LOG(s, length[s]) = 0; length[s]-- :: else -> break od \
            :: else \
            fi; \
            if \
            :: m > length[s] -> length[s] = m; LOG(s, m) = LEADERLOG(t, m) \
            :: else \
            fi; \
            if :: m > verified[s] -> verified[s] = m :: else fi; \
            n = CLAMP(k, m, length[s]); \
            commitThrough(s, n) \
        :: else \
        fi

/* A follower makes its log durable and acknowledges what it has verified. */
#define ACKNOWLEDGE(s) \
    :: role[s] == FOLLOWER && verified[s] > acknowledged SAID(term[s], s) -> \
        acknowledged SAID(term[s], s) = verified[s]; \
        if :: ACK_AFTER_SYNC -> persistLog(s) :: else fi

/* A leader counts who holds an entry; itself once it has made it durable. */
#define HOLDS(s, o, x) (o != s && acknowledged SAID(term[s], o) >= x -> 1 : 0)
#define ADVANCE(s, x) \
    :: role[s] == LEADER && commit[s] < x && x <= length[s] && HOLDS(s, 0, x) + HOLDS(s, 1, x) + HOLDS(s, 2, x) >= 1 && OF_THIS_TERM(s, x) -> \
        if :: OWN_AFTER_SYNC -> persistLog(s) :: else fi; \
        commitThrough(s, x); \
        leaderCommit[term[s]] = (HEARS_OF_COMMITS -> x : 0)

/* A command, so that a leader that serves reads has an entry to announce. */
#define PROPOSE(s) \
    :: role[s] == LEADER && term[s] == 1 && length[s] == 1 -> \
        length[s] = 2; LOG(s, 2) = 1; leaderLen[1] = 2; LEADERLOG(1, 2) = 1

#define ANNOUNCE(s) \
    :: role[s] == LEADER && announced[term[s]] < length[s] -> \
        if :: ANNOUNCE_AFTER_SYNC -> persistLog(s) :: else fi; \
        announced[term[s]] = length[s]

/* A follower and its leader are a quorum. A leader that has restarted is no quorum with itself. */
#define COMMIT_EARLY(s, x) \
    :: role[s] == FOLLOWER && commit[s] < x && x <= length[s] && x <= announced[term[s]] && IS_LEADERS(s, x) && IS_TWO(s) -> \
        if :: EARLY_AFTER_SYNC -> persistLog(s) :: else fi; \
        commitThrough(s, x)

/*
 * A read begins. A follower's request says its term, and may reach any leader at any later time.
 * A leader's read index never falls. So only those reads are tried that begin while it lacks something, or before it leads.
 */
#define LACKS(l) (committed[READ_INDEX(l) + 1] != 0)
#define MAY_MISS(l, s) (term[l] <= term[s] && (role[l] == LEADER -> IN_TERM(l, term[s]) && LACKS(l) : leaderOf[term[s]] == NOBODY))
#define BEGIN_READ(s) \
    :: reader == NOBODY && committed[1] != 0 && role[s] != CANDIDATE && (MAY_MISS(0, s) || MAY_MISS(1, s) || MAY_MISS(2, s)) -> \
        reader = s; readTerm = term[s]; \
        do :: committed[readNeeds + 1] != 0 -> readNeeds++ :: else -> break od

/* The search ends where no leader can still grant the read too early. What follows there is also searched without a read. */
#define MAY_FAIL(l) (role[l] == LEADER -> IN_TERM(l, readTerm) && READ_INDEX(l) < readNeeds : leaderOf[readTerm] == NOBODY)
#define GOES_ON (reader == NOBODY || MAY_FAIL(0) || MAY_FAIL(1) || MAY_FAIL(2))

/* A leader's own read needs a heartbeat that another server answers in the same term, after the read began. */
#define CONFIRM_READ(s) \
    :: reader != NOBODY && reader != s && leaderOf[readTerm] == reader && !readConfirmed && term[s] <= readTerm -> \
        enterTerm(s, readTerm); role[s] = FOLLOWER; readConfirmed = 1

/* A follower's request needs no heartbeats: the follower and the leader are a quorum, and both were in this term after the read began. */
#define GRANT_READ(s) \
    :: reader != NOBODY && role[s] == LEADER && IN_TERM(s, readTerm) && HAS_READ_QUORUM(s) && HAS_COMMITTED_IN_TERM(s) -> \
        assert(READ_INDEX(s) >= readNeeds)      /* linearizable reads */

/* A server loses what it has not made durable, or happens to keep it, and starts again. */
#define CRASH(s) \
    :: crashes < CRASHES && someoneCampaigned -> \
        crashes++; \
        if \
        :: true -> \
            term[s] = durableTerm[s]; vote[s] = durableVote[s]; \
            i = 1; \
            do \
            :: i < ROOM -> LOG(s, i) = DISK(s, i); i++ \
            :: else -> break \
            od; \
            length[s] = durableLen[s] \
        :: true \
        fi; \
        role[s] = FOLLOWER; verified[s] = 0; commit[s] = 0

#define EACH(X) X(0) X(1) X(2)
#define EACH_PAIR(X, t) X(0, 1, t) X(0, 2, t) X(1, 0, t) X(1, 2, t) X(2, 0, t) X(2, 1, t)
#define EACH_PLACE(X, s, t) X(s, t, 0) X(s, t, 1) X(s, t, 2) X(s, t, 3)
#if TERMS == 2
#define EACH_PAIR_AND_TERM(X) EACH_PAIR(X, 1) EACH_PAIR(X, 2)
#define EACH_TERM(X, s) EACH_PLACE(X, s, 1) EACH_PLACE(X, s, 2)
#elif TERMS == 3
#define EACH_PAIR_AND_TERM(X) EACH_PAIR(X, 1) EACH_PAIR(X, 2) EACH_PAIR(X, 3)
#define EACH_TERM(X, s) EACH_PLACE(X, s, 1) EACH_PLACE(X, s, 2) EACH_PLACE(X, s, 3)
#endif
#define EACH_INDEX(X, s) X(s, 1) X(s, 2) X(s, 3)

active proctype world()
{
    do
    :: atomic {
        GOES_ON ->
        if
        EACH(CAMPAIGN)
        EACH_PAIR_AND_TERM(GRANT)
        EACH(WIN)
        EACH_TERM(APPEND, 0) EACH_TERM(APPEND, 1) EACH_TERM(APPEND, 2)
        EACH(ACKNOWLEDGE)
        EACH_INDEX(ADVANCE, 0) EACH_INDEX(ADVANCE, 1) EACH_INDEX(ADVANCE, 2)
#if EARLY && READS
        EACH(PROPOSE)
#endif
#if EARLY
        EACH(ANNOUNCE)
        EACH_INDEX(COMMIT_EARLY, 0) EACH_INDEX(COMMIT_EARLY, 1) EACH_INDEX(COMMIT_EARLY, 2)
#endif
#if READS
        EACH(BEGIN_READ) EACH(CONFIRM_READ) EACH(GRANT_READ)
#endif
        EACH(CRASH)
        fi;
        i = 0; m = 0; n = 0; k = 0
    }
    od
}
