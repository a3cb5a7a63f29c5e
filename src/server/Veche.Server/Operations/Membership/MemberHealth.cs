using System.Globalization;
using Veche.Hosting;
using Veche.Raft;
using Veche.Server.Standby;
using static Veche.Server.Membership.HealthCondition;

namespace Veche.Server.Membership;

internal enum HealthCondition
{
    Quarantine,
    Corrupt,
    LogRepair,
    DiskFull,
    OverQuota,
    NoLeader,
    Stalled,
    Slow,
    SlowDisk,
    Starved,
    Behind,
    Learner,
    Witness,
    KeysHidden,
    StandbyBehind,
    NotPrimary,
    Defragmenting,
}

/// <summary>A probe or a command, with the conditions that fail it. Each has the text that is reported, in which {0} is the condition's own.</summary>
internal sealed record HealthCheck(params (HealthCondition Condition, string Text)[] FailedBy)
{
    private const string Own = "{0}";

    // etcd has these, so a member that is only slow passes them.
    public static readonly HealthCheck SerializableHealth = new((Quarantine, "QUARANTINE: {0}"));
    public static readonly HealthCheck Health = new((NoLeader, "RAFT NO LEADER"), (Stalled, Own));
    public static readonly HealthCheck DataCorruption = new((Quarantine, "alarm activated: CORRUPT (in quarantine: {0})"), (Corrupt, Own), (LogRepair, Own));
    public static readonly HealthCheck SerializableRead = new((KeysHidden, Own));
    public static readonly HealthCheck LinearizableRead = new((Stalled, Own));
    public static readonly HealthCheck NonLearner = new((Learner, Own));
    public static readonly HealthCheck Grpc = new((Quarantine, Own), (KeysHidden, Own), (Defragmenting, Own));

    public static readonly HealthCheck GrpcReady = new([.. Grpc.FailedBy, (NoLeader, Own), (Behind, Own)]);
    public static readonly HealthCheck Following = new((StandbyBehind, "STANDBY: {0}"));
    public static readonly HealthCheck Progress = new((Slow, Own), (NoLeader, Own), (Stalled, Own), (Behind, Own));
    public static readonly HealthCheck Primary = new((Witness, Own), (Stalled, Own), (NotPrimary, Own));
    public static readonly HealthCheck Promotion = new((DiskFull, "its disk is full; free space there, or stop it"), (OverQuota, Own), (SlowDisk, Own));

    /// <summary>The errors of the call Status. They fail <c>veche status</c>, and stop the replacement of another member.</summary>
    public static readonly HealthCheck Status = new(
        (NoLeader, Errors.NoLeaderText), (Quarantine, "veche: in quarantine: {0}"),
        (DiskFull, "veche: the disk is full: writes are refused here until space is freed"));

    /// <summary>The condition in the call Describe. It fails <c>veche status</c>, as does <see cref="Slow"/>, which that call reports as ailments.</summary>
    public static readonly HealthCheck Leadership = new((NoLeader, Own), (Stalled, Own));

    public static readonly HealthCheck Dashboard = new(
        [(Quarantine, "in quarantine while its data is replaced: {0}"), (LogRepair, Own), (DiskFull, Own), .. Progress.FailedBy, (Starved, Own)]);
}

/// <summary>What is wrong with a member now. Alarms belong to the cluster, and are not part of it.</summary>
internal readonly record struct MemberHealth(MemberContext Member, MemberStatus Status)
{
    public IEnumerable<string> Failures(HealthCheck check)
    {
        foreach ((HealthCondition condition, string text) in check.FailedBy)
        {
            if (Describe(condition) is { } found)
            {
                yield return string.Format(CultureInfo.InvariantCulture, text, found);
            }
        }
    }

    /// <summary>Null when the check passes.</summary>
    public string? WhyFails(HealthCheck check) => Failures(check).FirstOrDefault();

    private string? Describe(HealthCondition condition) => condition switch
    {
        Quarantine => Member.Guard.Reason,
        Corrupt when Member.Store.IsCorrupt => "alarm activated: CORRUPT",
        LogRepair when Status.IsRecovering => "its log was damaged, and is being repaired from the other members",
        DiskFull when !Member.Host.HasRoom => "its disk is full, so it refuses writes",
        OverQuota when Member.Store.UsedBytes >= Member.QuotaBytes =>
            $"the data ({Member.Store.UsedBytes} bytes) exceeds this cluster's quota; raise --quota-backend-bytes",
        NoLeader when Status.Leader.IsNone => LeaderCondition.Of(Member, Status),
        Stalled when !Status.Leader.IsNone => LeaderCondition.Of(Member, Status),
        Slow => Status.Ailments.WhatIsSlow(),
        SlowDisk when Status.Ailments.HasFlag(Ailments.Disk) => "its disk is slow or stalled; repair that, or stop it",
        Starved when Status.Ailments.HasFlag(Ailments.Loop) => "it gets too little CPU time",
        Behind when !Status.CanServe => "it is far behind or cut off",
        Learner when new MemberDirectory(Member).IsLearner => "not supported for learner",
        Witness when Member.IsWitness => "a witness serves no clients",
        KeysHidden => Member.Standby.WhyNoKeys?.Message,
        StandbyBehind => Member.Standby.Status().WhyUnhealthy(),
        NotPrimary when !Member.Standby.IsPrimary => $"the cluster's role is {Member.Standby.Status().RoleName()}",
        Defragmenting when Member.Options.StopGrpcServiceOnDefrag && Member.Meters.DefragmentsInFlight.Value > 0 => "it is being defragmented",
        _ => null,
    };
}
