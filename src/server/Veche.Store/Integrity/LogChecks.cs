using Google.Protobuf;
using Veche.Api.Commands;
using Veche.Replica.Integrity;

namespace Veche.Store.Integrity;

/// <summary>The <see cref="RepairDriver{TCursor}"/>'s adapter for the store, whose checks, reports and alarms are commands in the log.</summary>
internal static class LogChecks
{
    public static RepairDriver<ByteString> NewDriver(ulong self, ulong state, long? intervalNs) =>
        new(self, state, ByteString.Empty, intervalNs) { Alarm = new QuarantineAlarm(self) };

    /// <summary>The store has applied this command.</summary>
    public static void Hear(this RepairDriver<ByteString> driver, StateHash hash, long index, IReadOnlyCollection<ulong> voters, bool leads, long nowNs)
    {
        if (hash.Check is { } check)
        {
            driver.Opened(index, check.From, leads);
        }
        else if (hash.Report is { } report)
        {
            driver.Reported(HashesOf(report), voters, leads, nowNs);
        }
        else if (hash.Quarantine?.Member == driver.Self)
        {
            driver.Alarm!.Applied(hash.Quarantine.Lifted, nowNs);
        }
    }

    public static HashReport<ByteString> HashesOf(StateHash.Types.Report report) =>
        new(report.Member, report.State, report.Index, report.Format, report.Stored, report.Next, report.Format, report.AppliedSince, report.Applied);

    /// <summary>Null for an effect that is not proposed.</summary>
    public static StateHash? CommandOf(RepairEffect effect, long maxCheckBytes) => effect switch
    {
        RepairEffect.Check<ByteString> check => new StateHash { Check = new() { From = check.From, MaxBytes = maxCheckBytes } },
        RepairEffect.Alarm alarm => new StateHash { Quarantine = new() { Member = alarm.Member, Lifted = alarm.IsLifted } },
        _ => null,
    };

    /// <summary>Keeps the quarantine across a restart.</summary>
    public static void Mark(KeyValueStore store, RepairCause cause)
    {
        if (cause != RepairCause.Unverified && !store.AwaitsState)
        {
            store.MarkDamaged();
        }
    }
}
