/* One member forwards two commands, and proposes again what it finds lost (docs/design/failover.md). No command may be committed twice.
   Raft is reduced to what raft.pml shows: a leader begins with a prefix of an earlier leader's log that holds all that is committed. */
#define ATTEMPTS 3
#define LENGTH 6
#define NO_OP 0
#define ENTRY(t, c) (4 * (t) + (c))
#define TERM_OF(e) ((e) / 4)
#define COMMAND_OF(e) ((e) % 4)

typedef Log { byte length; byte at[LENGTH] }
Log logs[TERMS + 1];
Log committed;
byte term = 1;

/* One member wins every election, which is the hardest case: it gets the forwards of all terms. This is the last that it has seen. */
byte seen;

/* Forwards by their number. Each may arrive at any time, and again. */
byte sent;
byte commandOf[ATTEMPTS + 1];
byte termOf[ATTEMPTS + 1];
bool isRefused[ATTEMPTS + 1];
bool hasArrived[ATTEMPTS + 1];

/* The member that forwards. */
bool waits[3] = true;
byte open[3];
bool wasRetried[3];
byte applied;
byte hiddenNumber;
byte hiddenTerm;

hidden byte i, j, met;
hidden byte fits;

inline append(c) {
    logs[term].at[logs[term].length] = ENTRY(term, c);
    logs[term].length++
}

inline pass(number, laterTerm) {
    for (j : 1 .. 2) {
        if
        :: open[j] > 0 && (open[j] < number || termOf[open[j]] < laterTerm) ->
#ifdef MUTATE_SNAPSHOT_HIDES_NOTHING
            waits[j] = true;
#else
            waits[j] = !(open[j] <= hiddenNumber && termOf[open[j]] <= hiddenTerm);
#endif
            wasRetried[j] = true;
            open[j] = 0
        :: else
        fi
    }
    skip
}

inline forward(c) {
    d_step { waits[c] && sent < ATTEMPTS -> sent++; commandOf[sent] = c; termOf[sent] = term; open[c] = sent; waits[c] = false }
}

#ifdef MUTATE_ANY_ORDER
#define IS_NEW(n) (!hasArrived[n])
#else
#define IS_NEW(n) (n > seen)
#endif
#ifdef MUTATE_ANY_TERM
#define IS_FOR_THIS_TERM(n) true
#else
#define IS_FOR_THIS_TERM(n) (termOf[n] == term)
#endif
#ifdef MUTATE_STALE_REFUSAL
#define IS_CURRENT(c) true
#else
#define IS_CURRENT(c) (!wasRetried[c])
#endif

inline deliver(n) {
    if
    :: d_step { n <= sent && IS_NEW(n) && IS_FOR_THIS_TERM(n) -> seen = n; hasArrived[n] = true; append(commandOf[n]) }
    :: d_step { n <= sent && IS_NEW(n) -> seen = n; hasArrived[n] = true; isRefused[n] = true }
    :: d_step { isRefused[n] && open[commandOf[n]] > 0 && IS_CURRENT(commandOf[n]) -> isRefused[n] = false; open[commandOf[n]] = 0; waits[commandOf[n]] = true }
    fi
}

inline elect(from, kept) {
    fits = from <= term && committed.length <= kept && kept <= logs[from].length;
    for (i : 0 .. committed.length - 1) { fits = fits && logs[from].at[i] == committed.at[i] }
    if
    :: fits ->
        term++;
        for (i : 0 .. kept - 1) { logs[term].at[i] = logs[from].at[i] }
        logs[term].length = kept;
        append(NO_OP)
    :: else
    fi
}

active proctype cluster() {
    byte source, prefix;
    do
    :: forward(1)
    :: forward(2)
    :: deliver(1)
    :: deliver(2)
    :: deliver(3)
    :: atomic { term < TERMS -> select (source : 1 .. 2); select (prefix : 0 .. 4); skip; d_step { elect(source, prefix); source = 0; prefix = 0 } }
    :: d_step { committed.length < logs[term].length ->
        j = logs[term].at[committed.length];
        for (i : 0 .. committed.length - 1) { assert(COMMAND_OF(j) == NO_OP || COMMAND_OF(committed.at[i]) != COMMAND_OF(j)) }
        committed.at[committed.length] = j;
        committed.length++ }
    :: d_step { applied < committed.length ->
        met = open[COMMAND_OF(committed.at[applied])];
        open[COMMAND_OF(committed.at[applied])] = 0;
        pass(met, TERM_OF(committed.at[applied]));
        applied++ }
    :: d_step { applied < committed.length ->
        applied = committed.length;
        hiddenNumber = sent;
        hiddenTerm = TERM_OF(committed.at[applied - 1]);
        pass(0, hiddenTerm) }
#ifdef MUTATE_BEFORE_COMMIT
    :: d_step { true -> pass(0, term) }
#endif
    od
}
