using Google.Protobuf;
using Veche.Api.Commands;
using Veche.Raft;
using Veche.Replica;
using Veche.Replica.Health;
using Veche.Simulation.Clients;
using Veche.Simulation.Members;
using Veche.Store;
using Veche.Store.Leases;

namespace Veche.Simulation.Gray;

/// <summary>A store that serves calls. What it answers is judged in a <see cref="StoreScenario"/>; here it matters when.</summary>
internal sealed class GrayMember(GrayScenario world, MemberHost host) : Application(host), ILeasingMember
{
    private readonly PriorityQueue<Action, long> _awaitedRevisions = new();
    private KeyValueStore? _store;
    private LeaseHost? _leases;

    public KeyValueStore Store => _store!;

    public LeaseHost Leases => _leases!;

    public bool IsQuarantined => false;

    public long ExtraApplyNs { get; set; }

    /// <summary>Its process is paused or killed again and again.</summary>
    public bool IsInterrupted { get; set; }

    /// <summary>When it last would have sent a client to another member.</summary>
    public long SentAwayNs { get; private set; }

    /// <summary>Calls back after a success. To the judges, an error is no answer.</summary>
    public void Write(Command command, Action succeeded)
    {
        command.Caller = Identity.Root.RecognisedBy(Store.Auth);
        Host.Propose(command.ToByteArray(), rule: NextRule, done: result =>
        {
            if (result is IMessage)
            {
                succeeded();
            }
        });
    }

    public void Read(Action confirmed, bool allowLease = false, long maxEntriesBehind = 0)
    {
        long read = Host.AddRead(() => Host.After(0, confirmed));
        Host.After(0, () => Step(new ReplicaInput.Read(read, allowLease, maxEntriesBehind)));
    }

    public void KeepAlive(long lease, Action<long> answered) => Leases.KeepAlive(lease, Identity.Root.RecognisedBy(Store.Auth), step =>
    {
        var answer = step as LeaseRenewalStep.Answer ?? throw world.Violated("a lease was not kept alive, without reason", $"lease {lease}: {step}");
        if (answer.TtlSeconds is { } ttlSeconds)
        {
            answered(ttlSeconds);
        }
    });

    public StoreError? CheckKeep(Caller? caller, long lease) => Store.CheckKeep(caller, lease);

    public void Expires(long lease) => world.Count("leases expired");

    public void Promises(long lease, long ttlSeconds) => world.Leases.Promised(lease, ttlSeconds);

    public void AwaitRevision(long revision, Action shown)
    {
        _awaitedRevisions.Enqueue(shown, revision);
        Answered();
    }

    /// <summary>Some writes have the concern of the profile <c>critical</c>, which must be met in the same time.</summary>
    private AckRule? NextRule => Host.LastSequence % 4 == 3 ? AckRule.Majority(AckStage.Applied) : null;

    public override long DrawDurationNs(HostWork work) => base.DrawDurationNs(work) + (work == HostWork.Apply ? ExtraApplyNs : 0);

    public override IStateMachine OpenState() => _store = KeyValueStore.Open(new StoreOptions());

    public override void Attach(ReplicaOptions options)
    {
        _leases = new LeaseHost(Host, new Lessor());
        Store.LeaseObserver = Leases.Lessor;
    }

    public override void Started() => Leases.ScheduleSweep();

    public override void Stepped(ReplicaInput input, ReplicaOutput output)
    {
        Leases.Stepped(output);
        if (output.LeadershipChanged && Host.Leads)
        {
            world.Count("terms led");
        }

        SentAwayNs = Replica!.Availability == Availability.Serving ? SentAwayNs : world.NowNs;
    }

    public override bool TryApply(List<Entry> entries, ApplyBatch batch)
    {
        Store.Apply(batch);
        foreach (Entry entry in entries.Where(static entry => entry.Kind == EntryKind.Command))
        {
            Command command = Command.Parser.ParseFrom(entry.Data.Span[CommandHeader.Length..]);
            if ((long)command.ExpiredInTerm == entry.Term)
            {
                world.Leases.Expired(command.LeaseRevoke.ID);
            }
        }

        return true;
    }

    public override void Answered()
    {
        while (_awaitedRevisions.TryPeek(out _, out long revision) && revision <= Store.CurrentRevision)
        {
            Host.After(0, _awaitedRevisions.Dequeue());
        }
    }

    public override void CloseState()
    {
        _store?.Dispose();
        _store = null;
    }
}
