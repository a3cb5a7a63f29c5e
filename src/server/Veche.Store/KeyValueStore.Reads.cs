using System.Diagnostics.CodeAnalysis;
using Google.Protobuf;
using Veche.Api;
using Veche.Api.Commands;
using Veche.Store.Auth;
using Veche.Store.Engine;
using Veche.Store.Leases;
using Veche.Store.Mvcc;
using Veche.Store.Standby;

namespace Veche.Store;

/// <summary>Reads. Each sees one committed state, whatever is applied meanwhile.</summary>
internal sealed partial class KeyValueStore
{
    /// <summary>One large answer at a time may keep so many bytes, and so read them only once. All others keep what they do by default.</summary>
    private const int LongBeginningBytes = 16 << 20;

    private readonly LeaseTable _leases = new();
    private bool _isLongBeginningTaken;
    private long _othersMaxAnswerBytes = long.MaxValue;

    /// <summary>The limit at which requests are refused: <see cref="StoreOptions.MaxAnswerBytes"/>, or that of another member if it is lower.</summary>
    internal long MaxAnswerBytes => Math.Min(_options.MaxAnswerBytes, Volatile.Read(ref _othersMaxAnswerBytes));

    /// <summary>Sets the lowest limit among the other members. From any thread.</summary>
    internal void LimitAnswers(long maxBytes) => Volatile.Write(ref _othersMaxAnswerBytes, maxBytes);

    /// <summary>Answers a range request; of the header only the revision is set.</summary>
    /// <param name="request">What is asked.</param>
    /// <param name="caller">The caller. While authentication is on, a call without a caller is refused. Default: none.</param>
    /// <exception cref="StoreException">It is refused.</exception>
    public RangeResponse Range(RangeRequest request, Caller? caller = null) => RangeWithin(long.MaxValue, request, caller)!;

    /// <summary>
    /// The same; null when there would be more than so many bytes of keys and values, and <see cref="OpenRangeMessage"/> can give them piece by piece.
    /// </summary>
    /// <param name="maxBytes">The bound, in bytes.</param>
    /// <param name="request">What is asked.</param>
    /// <param name="caller">The caller. While authentication is on, a call without a caller is refused. Default: none.</param>
    /// <exception cref="StoreException">It is refused.</exception>
    public RangeResponse? RangeWithin(long maxBytes, RangeRequest request, Caller? caller = null) => RangeWithin(maxBytes, long.MaxValue, request, caller);

    /// <summary>The same; also null when the answer takes more than <paramref name="memoryBytes"/>, in any order.</summary>
    internal RangeResponse? RangeWithin(long maxBytes, long memoryBytes, RangeRequest request, Caller? caller)
    {
        if (RequestValidator.Check(request) is { } senseless)
        {
            throw new StoreException(senseless);
        }

        Counters.CountRange();
        if (request.RangeEnd.IsEmpty && request.Revision <= 0 && TryReadRecent(request.Key, out KeyValue? recent, out long revision, out AuthView? auth))
        {
            Refuse(CheckRecent(auth, caller) ?? RequestPermissions.Check(auth, caller, request));
            return RangeQuery.RunSingle(request, recent, revision);
        }

        using OpenState state = OpenData();
        Refuse(CheckRecent(state.Auth, caller) ?? RequestPermissions.Check(state.Auth, caller, request));
        CommittedKeyValues source = state.KeyValues();
        Refuse(RangeQuery.Check(request, source));
        long bound = RangeQuery.IsInOrder(request) ? maxBytes : long.MaxValue;
        var budget = new AnswerBudget(Math.Min(memoryBytes, MaxAnswerBytes)) { MaxPayloadBytes = bound };
        RangeResponse response = RangeQuery.Run(request, source, budget, state.Caches.Pages);
        return Fits(budget, memoryBytes) ? response : null;
    }

    /// <summary>Begins the answer to a range that <see cref="RangeWithin(long, RangeRequest, Caller)"/> found too large, however large it is.</summary>
    /// <param name="request">What is asked.</param>
    /// <param name="caller">The caller. While authentication is on, a call without a caller is refused. Default: none.</param>
    /// <exception cref="StoreException">It is refused.</exception>
    public RangeMessage OpenRangeMessage(RangeRequest request, Caller? caller = null)
    {
        OpenState state = OpenData();
        try
        {
            Refuse(CheckRecent(state.Auth, caller) ?? RequestPermissions.Check(state.Auth, caller, request));
            CommittedKeyValues source = state.KeyValues();
            Refuse(RangeQuery.Check(request, source));
            var message = new RangeMessage(request, source, state.View, state.Caches);
            if (!Interlocked.Exchange(ref _isLongBeginningTaken, true))
            {
                message.MaxBeginningBytes = LongBeginningBytes;
                message.Ended = () => Volatile.Write(ref _isLongBeginningTaken, false);
            }

            return message;
        }
        catch
        {
            state.Dispose();
            throw;
        }
    }

    /// <summary>Begins a range that is read piece by piece, however large it is: all of it as of the state of this moment.</summary>
    /// <param name="request">What is asked: in the order of keys, and without filters by revision.</param>
    /// <param name="caller">The caller. While authentication is on, a call without a caller is refused. Default: none.</param>
    /// <exception cref="StoreException">It is refused.</exception>
    public RangeScan OpenRange(RangeRequest request, Caller? caller = null)
    {
        Refuse(RequestValidator.CheckScan(request));
        Counters.CountRange();
        OpenState state = OpenData();
        try
        {
            Refuse(CheckRecent(state.Auth, caller) ?? RequestPermissions.Check(state.Auth, caller, request));
            CommittedKeyValues source = state.KeyValues();
            Refuse(RangeQuery.Check(request, source));
            return new RangeScan(request, source.ForLongWalk(), state.View);
        }
        catch
        {
            state.Dispose();
            throw;
        }
    }

    /// <summary>Runs a transaction that only reads.</summary>
    /// <param name="request">What is asked.</param>
    /// <param name="caller">The caller. While authentication is on, a call without a caller is refused. Default: none.</param>
    /// <exception cref="StoreException">It is refused.</exception>
    /// <exception cref="ArgumentException">It would change something.</exception>
    public TxnResponse ReadTransaction(TxnRequest request, Caller? caller = null) => ReadTransactionWithin(long.MaxValue, request, caller)!;

    /// <summary>
    /// The same; null when there would be more than so many bytes of keys and values, and <see cref="OpenTransactionMessage"/> can give them piece by
    /// piece.
    /// </summary>
    /// <param name="maxBytes">The bound, in bytes.</param>
    /// <param name="request">What is asked.</param>
    /// <param name="caller">The caller. While authentication is on, a call without a caller is refused. Default: none.</param>
    /// <exception cref="StoreException">It is refused.</exception>
    /// <exception cref="ArgumentException">It would change something.</exception>
    public TxnResponse? ReadTransactionWithin(long maxBytes, TxnRequest request, Caller? caller = null) =>
        ReadTransactionWithin(maxBytes, long.MaxValue, request, caller);

    /// <summary>The same; also null when the answer takes more than <paramref name="memoryBytes"/>.</summary>
    internal TxnResponse? ReadTransactionWithin(long maxBytes, long memoryBytes, TxnRequest request, Caller? caller)
    {
        Counters.CountTransaction();
        if (!RequestValidator.IsReadOnly(request))
        {
            throw new ArgumentException("The transaction does not only read.", nameof(request));
        }

        StoreState before = Volatile.Read(ref _state);
        using OpenState state = OpenData();
        Refuse(CheckRecent(state.Auth, caller) ?? RequestPermissions.Check(state.Auth, caller, request, static (_, _) => []));
        CommittedKeyValues source = state.KeyValues(key => FindRecent(key, before));
        Transaction transaction = Transaction.Choose(request, source);
        Refuse(transaction.Check(source));
        var budget = new AnswerBudget(Math.Min(memoryBytes, MaxAnswerBytes)) { MaxPayloadBytes = maxBytes };
        TxnResponse? response = transaction.ReadWithin(budget, source);
        return Fits(budget, memoryBytes) ? response : null;
    }

    /// <summary>Begins the answer to a transaction that <see cref="ReadTransactionWithin(long, TxnRequest, Caller)"/> found too large, however large it is.</summary>
    /// <param name="request">What is asked.</param>
    /// <param name="caller">The caller. While authentication is on, a call without a caller is refused. Default: none.</param>
    /// <exception cref="StoreException">It is refused.</exception>
    public TransactionMessage OpenTransactionMessage(TxnRequest request, Caller? caller = null)
    {
        OpenState state = OpenData();
        try
        {
            Refuse(CheckRecent(state.Auth, caller) ?? RequestPermissions.Check(state.Auth, caller, request, static (_, _) => []));
            CommittedKeyValues source = state.KeyValues();
            Transaction transaction = Transaction.Choose(request, source);
            Refuse(transaction.Check(source));
            return new TransactionMessage(transaction, source, state.View, state.Caches, MaxAnswerBytes);
        }
        catch
        {
            state.Dispose();
            throw;
        }
    }

    /// <summary>
    /// The bytes of memory that the answer to a write would take if it were applied now; 0 for one that the caller may not make;
    /// null when they are more than <paramref name="memoryBytes"/>.
    /// </summary>
    /// <exception cref="StoreException">They are more than <see cref="StoreOptions.MaxAnswerBytes"/>.</exception>
    internal long? EstimateAnswerBytes(Command command, long memoryBytes = long.MaxValue)
    {
        using OpenState state = OpenReading();
        if ((CheckRecent(state.Auth, command.Caller) ?? RequestPermissions.Check(state.Auth, command, static (_, _) => [])) is not null)
        {
            return 0;
        }

        // A retry gets the outcome of its first attempt.
        if (command.SessionId != 0 && state.View.Get(KeyLayout.OutcomeKey(command.SessionId, command.SessionSequence)) is not null)
        {
            return 0;
        }

        CommittedKeyValues source = state.KeyValues();
        var budget = new AnswerBudget(Math.Min(memoryBytes, MaxAnswerBytes)) { OnlyMeasures = true };
        var estimate = new AnswerEstimate(source, budget);
        if (command.Put is { } put)
        {
            estimate.Add(put);
        }
        else if (command.Txn is { } transaction)
        {
            estimate.Add(Transaction.Choose(transaction, source));
        }
        else if (command.DeleteRange is { } deletion)
        {
            estimate.Add(deletion);
        }

        return Fits(budget, memoryBytes) ? budget.UsedBytes : null;
    }

    /// <summary>A lease, or null.</summary>
    public LeaseRecord? FindLease(long id) => _leases.Find(id);

    /// <summary>All leases, in order of id.</summary>
    public IReadOnlyList<LeaseRecord> Leases() => _leases.ToList();

    /// <summary>How many leases there are.</summary>
    public int LeaseCount => _leases.Count;

    /// <summary>The keys attached to a lease, in order.</summary>
    /// <exception cref="StoreException">They take more than <see cref="StoreOptions.MaxAnswerBytes"/>.</exception>
    public IReadOnlyList<ByteString> KeysOf(long leaseId) => KeysWithin(long.MaxValue, leaseId)!;

    /// <summary>The same; null when they take more than so many bytes of memory.</summary>
    internal IReadOnlyList<ByteString>? KeysWithin(long memoryBytes, long leaseId)
    {
        using OpenState state = OpenReading();
        var budget = new AnswerBudget(Math.Min(memoryBytes, MaxAnswerBytes));
        List<ByteString> keys = [.. LeaseKeys.Read(state.View, leaseId, KeyRange.All).TakeWhile(key => budget.TryTake(key.Length))];
        return Fits(budget, memoryBytes) ? keys : null;
    }

    /// <summary>A caller that has set a bound asks again in another way when the answer does not fit. Any other is refused.</summary>
    private bool Fits(AnswerBudget budget, long memoryBytes)
    {
        bool hasBound = Math.Min(budget.MaxPayloadBytes, memoryBytes) < long.MaxValue;
        Refuse(budget.IsExceeded && !hasBound ? StoreErrors.AnswerTooLarge(MaxAnswerBytes) : null);
        return !budget.IsExceeded;
    }

    /// <summary>A state whose keys may be shown: not half of a copy, nor what a superseded primary has left.</summary>
    private OpenState OpenData()
    {
        lock (_stateLock)
        {
            Refuse(StandbyErrors.OfReads(_standby.Role));
            return OpenReading();
        }
    }

    /// <summary>What a key is now, if it is known without looking into the engine.</summary>
    private bool TryReadRecent(ByteString key, out KeyValue? found, out long revision, [NotNullWhen(true)] out AuthView? auth)
    {
        lock (_stateLock)
        {
            Refuse(StandbyErrors.OfReads(_standby.Role));
            (revision, auth) = (_state.Revision, _auth);
            bool isKnown = _recent.TryGet(key.Span, out CurrentRecord record) && record.Reference is null;
            found = record.Kv;
            return isKnown;
        }
    }

    /// <summary>What a key is in a state, if that is still the newest, and the key is known without looking into the engine.</summary>
    private CurrentRecord? FindRecent(ByteString key, StoreState state)
    {
        lock (_stateLock)
        {
            return ReferenceEquals(state, _state) && _recent.TryGet(key.Span, out CurrentRecord record) ? record : null;
        }
    }

    /// <summary>A caller that was recognised at a later revision than this state has may have lost a permission that the state still shows.</summary>
    private static StoreError? CheckRecent(AuthView auth, Caller? caller) => auth.IsEnabled && caller?.Revision > auth.Revision ? AuthErrors.OldRevision : null;

    private static void Refuse(StoreError? error)
    {
        if (error is not null)
        {
            throw new StoreException(error);
        }
    }

    private void LoadLeases()
    {
        _leases.Clear();
        using IEngineView view = _engine.OpenView();
        using IEngineIterator iterator = view.OpenIterator();
        for (iterator.Seek([KeyLayout.Lease]); iterator.IsValid && iterator.Key[0] == KeyLayout.Lease; iterator.Next())
        {
            _leases.Set(LeaseKeys.Decode(iterator.Key, iterator.Value));
        }
    }
}
