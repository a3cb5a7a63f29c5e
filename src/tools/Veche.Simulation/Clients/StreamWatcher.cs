using Google.Protobuf;
using Veche.Api;
using Veche.Checking.Watching;
using Veche.Simulation.Members;
using Veche.Store.Watching;
using Member = Veche.Simulation.Members.Member;

namespace Veche.Simulation.Clients;

/// <summary>
/// A client with several watches on one connection: begun at any revision, compacted and future ones too, under numbers of its own or the member's, ended soon,
/// and begun again under the same number at once. What each is told is judged in the end. It has chance and delays of its own.
/// </summary>
internal sealed class StreamWatcher(StoreScenario world, int number)
{
    private const int MostWatches = 8;
    private const long LooksNs = 700_000_000;

    /// <summary>The client's own numbers are far from those that members give, which it does not know before it is told.</summary>
    private const long FirstOwnNumber = 1000;

    private readonly SimulationRandom _random = new(world.Plan.Seed ^ (0x57EA_4000_0000UL + (ulong)number));
    private readonly List<Watch> _over = [];
    private Connection? _connection;

    /// <summary>One watch: what was asked for, and what was told.</summary>
    private sealed class Watch(WatchCreateRequest request, bool isRefused)
    {
        public WatchCreateRequest Request => request;

        public bool IsRefused => isRefused;

        public List<WatchedResponse> Responses { get; } = [];

        /// <summary>Where it begins, which the member says where it was not said.</summary>
        public long Start { get; set; } = request.StartRevision;

        public long Next => Responses.Count > 0 ? Math.Max(Start, Responses[^1].Revision + 1) : Start;
    }

    private sealed class Connection(Member member)
    {
        public Member Member => member;

        public int Incarnation { get; } = member.Incarnation;

        public int Life { get; } = member.StateLife;

        public WatchStream? Stream { get; set; }

        /// <summary>Watches that were asked for and of which the client has not heard yet, in order.</summary>
        public Queue<Watch> Asked { get; } = new();

        /// <summary>The same for those that the member has not answered yet.</summary>
        public Queue<Watch> Unanswered { get; } = new();

        /// <summary>By number, as the client knows it.</summary>
        public SortedDictionary<long, Watch> Watches { get; } = [];

        /// <summary>The numbers that are taken at the member.</summary>
        public SortedSet<long> Taken { get; } = [];

        public bool IsScheduled { get; set; }

        public long LastArrivalNs { get; set; }

        public bool IsAlive => member.Incarnation == Incarnation && member.IsRunning && member.StateLife == Life;
    }

    /// <summary>The members it may ask, and then stays with; null for all.</summary>
    public IReadOnlyList<Member>? Targets { get; set; }

    public void Begin() => world.Later(_random.Below(2_000_000_000L), Connect);

    /// <summary>Everything it asked for and was told.</summary>
    /// <param name="through">The revision up to which the watches there are should know everything by now.</param>
    public IEnumerable<WatchRecord> Records(long through) =>
        _over.Select(static watch => Record(watch, 0)).Concat(_connection is null ? [] : _connection.Watches.Values.Select(watch => Record(watch, through)));

    /// <summary>Begins anew, at any member.</summary>
    public void Connect()
    {
        if (_connection is { } old)
        {
            _over.AddRange(old.Watches.Values);
            old.Stream?.Dispose();
            _connection = null;
        }

        Member member = _random.Pick(Targets ?? world.Members);
        if (member is not { State: MemberState.Up, IsWitness: false, IsBelieved: true })
        {
            world.Later(LooksNs, Connect);
            return;
        }

        var connection = new Connection(member);
        _connection = connection;
        connection.Stream = member.Hub.OpenStream(() => Wake(connection), _random.Pick([300, 4000, 1 << 20]));
        if (_random.Chance(0.5))
        {
            connection.Stream.MaxQueuedEvents = _random.Below(6);
            connection.Stream.HistoryEventsPerPump = _random.Between(1, 10);
        }

        for (int watches = _random.Between(1, 4); watches > 0; watches--)
        {
            Create(connection, null);
        }

        world.Later(_random.Exponential(60_000_000), () => Step(connection));
    }

    private void Step(Connection connection)
    {
        if (connection != _connection || Targets is not null)
        {
            return;
        }

        if (!connection.IsAlive || !connection.Member.IsBelieved || _random.Chance(0.01))
        {
            world.Later(_random.Exponential(LooksNs), Connect);
            return;
        }

        world.Later(1_000_000 + _random.Exponential(60_000_000), () => Step(connection));
        if (connection.Member.State != MemberState.Up)
        {
            return;
        }

        switch (_random.Below(10))
        {
            case < 4 when connection.Taken.Count < MostWatches:
                Create(connection, null);
                break;
            case < 8 when connection.Taken.Count > 0:
                long ended = _random.Pick([.. connection.Taken]);
                connection.Taken.Remove(ended);
                connection.Stream!.Cancel(ended);
                if (ended > 0 && _random.Chance(0.6))
                {
                    world.Count("watches begun again under their number");
                    Create(connection, ended);
                }

                break;
            case 8:
                connection.Stream!.RequestProgress();
                break;
            case 9:
                connection.Stream!.NotifyIdle();
                break;
        }
    }

    private void Create(Connection connection, long? again)
    {
        int key = _random.Below(world.Keys);
        var request = new WatchCreateRequest
        {
            StartRevision = Start(connection),
            ProgressNotify = _random.Chance(0.5),
            Fragment = _random.Chance(0.3),
            WatchId = again ?? (_random.Chance(0.5) ? FirstOwnNumber + _random.Below(12) : 0)
        };
        request.Key = KeyNames.Bytes(key);
        request.RangeEnd = _random.Below(4) switch
        {
            0 => ByteString.Empty,
            1 => ByteString.CopyFrom(0),
            2 => KeyNames.End,
            _ => KeyNames.Bytes(Math.Min(KeyNames.Most - 1, key + _random.Between(1, 6))),
        };
        if (_random.Chance(0.2))
        {
            request.Filters.Add(_random.Chance(0.5) ? WatchCreateRequest.Types.FilterType.Noput : WatchCreateRequest.Types.FilterType.Nodelete);
        }

        bool isTaken = request.WatchId != 0 && !connection.Taken.Add(request.WatchId);
        var watch = new Watch(request, isTaken);
        connection.Asked.Enqueue(watch);
        connection.Unanswered.Enqueue(watch);
        connection.Stream!.Create(request, Identity.Root.RecognisedBy(connection.Member.Store.Auth));
    }

    /// <summary>From now on, from where another watch is, around the last compaction, or from any other revision, of the future too.</summary>
    private long Start(Connection connection)
    {
        long now = world.Model.Revision;
        return Math.Max(0, _random.Below(6) switch
        {
            0 or 1 => 0,
            2 when connection.Watches.Count > 0 => _random.Pick([.. connection.Watches.Values]).Next,
            3 => world.Model.Compacted + _random.Between(-2, 2),
            4 when Targets is null => now + _random.Between(1, 20),
            _ => _random.Between(world.Model.Compacted, now),
        });
    }

    private void Wake(Connection connection)
    {
        if (!connection.IsScheduled)
        {
            connection.IsScheduled = true;
            world.Later(50_000 + _random.Below(3_000_000L), () => Pump(connection));
        }
    }

    private void Pump(Connection connection)
    {
        connection.IsScheduled = false;
        if (connection != _connection || !connection.IsAlive)
        {
            return;
        }

        if (connection.Member.State == MemberState.Paused)
        {
            Wake(connection);
            return;
        }

        List<WatchResponse> responses = [];
        if (connection.Stream!.Pump(responses))
        {
            Wake(connection);
        }

        foreach (WatchResponse response in responses)
        {
            if (response.Created)
            {
                if (connection.Unanswered.Dequeue().Request.WatchId == 0 && !response.Canceled)
                {
                    connection.Taken.Add(response.WatchId);
                }
            }
            else if (response.CompactRevision > 0)
            {
                connection.Taken.Remove(response.WatchId);
            }

            connection.LastArrivalNs = Math.Max(
                connection.LastArrivalNs + 1, world.NowNs + ((world.Plan.Network.MinDelayUs + _random.Exponential(world.Plan.Network.MeanDelayUs)) * 1000));
            world.Later(connection.LastArrivalNs - world.NowNs, () => Take(connection, response));
        }
    }

    private void Take(Connection connection, WatchResponse response)
    {
        if (connection != _connection)
        {
            return;
        }

        if (response.Created)
        {
            TakeCreated(connection, response);
            return;
        }

        if (response.WatchId == -1)
        {
            // Of all watches there are: everything so far was told.
            foreach (Watch each in connection.Watches.Values)
            {
                each.Responses.Add(new WatchedResponse(response.Header.Revision, []));
            }

            return;
        }

        if (!connection.Watches.TryGetValue(response.WatchId, out Watch? watch))
        {
            throw new ViolationException("a watch that is over was told something", $"stream {number}, {connection.Member.Id}: {response}");
        }

        if (response.Canceled)
        {
            connection.Watches.Remove(response.WatchId);
            _over.Add(watch);
            CheckCompacted(watch, response);
            return;
        }

        world.Count("responses to watches that share a stream");
        watch.Responses.Add(new WatchedResponse(response.Header.Revision, [.. response.Events.Select(Watcher.ToWatched)]) { IsFragment = response.Fragment });
    }

    private void TakeCreated(Connection connection, WatchResponse response)
    {
        Watch watch = connection.Asked.Dequeue();
        if (response.Canceled != watch.IsRefused || (!watch.IsRefused && !connection.Watches.TryAdd(response.WatchId, watch)))
        {
            throw new ViolationException(
                watch.IsRefused ? "two watches of a stream have one number" : "a watch was refused without reason",
                $"stream {number}, {connection.Member.Id}: {watch.Request}: {response}");
        }

        watch.Start = watch.Start == 0 ? response.Header.Revision + 1 : watch.Start;
    }

    private void CheckCompacted(Watch watch, WatchResponse response)
    {
        if (response.CompactRevision == 0)
        {
            return;
        }

        world.Count("watches of what is compacted");
        world.Model.TakeThrough(world.Judge.Canon.CommittedIndex);
        if (watch.Start >= response.CompactRevision || response.CompactRevision > world.Model.Compacted)
        {
            throw new ViolationException(
                "a watch was ended for a compaction without reason",
                $"stream {number}: {watch.Request} from {watch.Start}: {response}; history is compacted at {world.Model.Compacted}");
        }
    }

    private static WatchRecord Record(Watch watch, long through) => new()
    {
        Name = $"watch {watch.Request.WatchId} of a stream",
        Key = KeyNames.Of(KeyNames.NumberOf(watch.Request.Key)),
        RangeEnd = watch.Request.RangeEnd.IsEmpty ? null
            : watch.Request.RangeEnd.Equals(ByteString.CopyFrom(0)) ? "\0"
            : watch.Request.RangeEnd.Equals(KeyNames.End) ? "l"
            : KeyNames.Of(KeyNames.NumberOf(watch.Request.RangeEnd)),
        StartRevision = watch.Start,
        NoPut = watch.Request.Filters.Contains(WatchCreateRequest.Types.FilterType.Noput),
        NoDelete = watch.Request.Filters.Contains(WatchCreateRequest.Types.FilterType.Nodelete),
        ExpectedThrough = watch.Start <= through ? through : 0,
        Responses = watch.Responses,
    };
}
