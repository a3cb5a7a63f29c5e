using System.Globalization;
using Veche.Lab.Clients;
using Veche.Lab.Worlds;

namespace Veche.Lab.Scripts;

/// <summary>When a step comes: at a time, after the step before, or once something has happened.</summary>
/// <param name="Text">As it stands in a script.</param>
internal abstract record Moment(string Text)
{
    /// <summary>At once, behind the step before.</summary>
    public static readonly Moment Then = new After(0);

    /// <summary>The world's time at which clients should hurry; null when that is not known before.</summary>
    public virtual long? KnownNs(long beforeNs) => null;

    /// <summary>Lets time pass until then.</summary>
    /// <returns>False when what is waited for does not happen.</returns>
    public abstract bool Wait(ScriptRun run);

    /// <summary>A time as a script has it, to the nanosecond.</summary>
    public static string Seconds(long timeNs) => string.Create(CultureInfo.InvariantCulture, $"{timeNs / 1_000_000_000m:0.#########}s");

    public sealed record At(long TimeNs) : Moment($"at {Seconds(TimeNs)}")
    {
        public override long? KnownNs(long beforeNs) => TimeNs;

        public override bool Wait(ScriptRun run)
        {
            run.World.RunUntil(TimeNs);
            return true;
        }
    }

    public sealed record After(long DelayNs) : Moment(DelayNs == 0 ? "then" : $"after {Seconds(DelayNs)}")
    {
        public override long? KnownNs(long beforeNs) => beforeNs + DelayNs;

        public override bool Wait(ScriptRun run)
        {
            run.World.RunUntil(run.World.NowNs + DelayNs);
            return true;
        }
    }

    /// <summary>So many writes were answered with success since the run began.</summary>
    public sealed record Writes(int Count) : Moment(string.Create(CultureInfo.InvariantCulture, $"when {Count} writes"))
    {
        public override bool Wait(ScriptRun run) => run.Until(() => run.Ledger.Acknowledged >= Count);
    }

    /// <summary>A server has acknowledged a write that began with the step before, or later. The step's <c>it</c> is that server.</summary>
    public sealed record Acknowledged() : Moment("when acknowledged")
    {
        public override bool Wait(ScriptRun run)
        {
            (long sinceNs, Written? before) = (run.World.NowNs, run.Ledger.LastAcknowledged);
            if (!run.Until(() => run.Ledger.LastAcknowledged is { Server: >= 0 } last && last != before && last.CallNs >= sinceNs))
            {
                return false;
            }

            run.It = [run.World.Processes[run.Ledger.LastAcknowledged!.Server]];
            return true;
        }
    }

    /// <summary>A server leads; with <paramref name="IsNew"/> another one than when the step before came.</summary>
    public sealed record Led(bool IsNew) : Moment(IsNew ? "when new leader" : "when leader")
    {
        public override bool Wait(ScriptRun run)
        {
            Process? before = run.LastLeader;
            if (IsNew && before is null)
            {
                // The first leader of a run is not a new one.
                run.Until(() => run.World.Leader is not null);
                before = run.World.Leader;
            }

            return run.Until(() => run.World.Leader is { State: ProcessState.Running } leader && (!IsNew || leader != before));
        }
    }
}
