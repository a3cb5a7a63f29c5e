using System.Globalization;
using Veche.Lab.Clients;
using Veche.Lab.Scripts;
using Veche.Lab.Worlds;

namespace Veche.Lab.Play;

/// <summary>
/// Judges a run while it goes on, by who has which write: what nobody has any more cannot come back. What stays after a repair only
/// <see cref="LiveRun.Judge"/> knows.
/// </summary>
internal sealed class Verdict(ScriptRun run)
{
    private const int ShownGone = 50;

    /// <summary>A write that was acknowledged before anybody had it may still be on its way for so long.</summary>
    private const long GraceNs = 1_000_000_000;

    /// <summary>Others take up a write a moment after its client was told; for so long it is no news that one server alone has it.</summary>
    private const long AloneNs = 200_000_000;

    private readonly Dictionary<Written, Seen> _missed = [];
    private int _readsSeen;

    private Holdings Holdings => run.World.Copies.All;

    /// <summary>The last writes, newest first.</summary>
    public IReadOnlyList<WriteView> Last(int count) => [.. run.Ledger.Writes.TakeLast(count).Reverse().Select(ViewOf)];

    public IReadOnlyList<ClientView> Clients() =>
    [
        .. run.World.Clients.Skip(1).Select(client =>
        {
            Written[] writes = [.. run.Ledger.Writes.Where(written => written.Client == client.Number)];
            return new ClientView(
                client.Number,
                writes.Count(static written => written.Outcome is null),
                writes.Count(static written => written.Outcome == AnswerKind.Done),
                writes.Count(static written => written.Outcome == AnswerKind.Refused),
                writes.Count(static written => written.Outcome == AnswerKind.Unknown),
                writes.Where(static written => written.Outcome == AnswerKind.Done).Select(static written => written.EndNs).DefaultIfEmpty(-1).Max());
        }),
    ];

    public BrokenView Broken()
    {
        LookAtReads();
        Seen[] stale = [.. _missed.Where(missed => StateOf(missed.Key) is not ("lost" or "undone")).Select(static missed => missed.Value)];
        (int lost, int undone, int alone) = (0, 0, 0);
        List<WriteView> gone = [];
        foreach (Written written in run.Ledger.Writes)
        {
            switch (StateOf(written))
            {
                case "lost":
                    lost++;
                    undone += written.SeenNs == long.MaxValue ? 0 : 1;
                    gone.Add(ViewOf(written));
                    break;
                case "undone":
                    undone++;
                    gone.Add(ViewOf(written));
                    break;
                case "alone":
                    alone++;
                    break;
            }
        }

        return new BrokenView(
            lost, undone, stale.Length, alone, [.. gone.Take(ShownGone)], stale.Length > 0 ? TextOf(stale.MaxBy(static read => read.EndNs)!) : string.Empty);
    }

    private WriteView ViewOf(Written written)
    {
        string state = StateOf(written);
        return new WriteView(
            written.Key,
            written.Asked.Origin == Origin.Script ? 0 : written.Client,
            written.CallNs,
            written.Outcome switch { AnswerKind.Done => "done", AnswerKind.Refused => "refused", AnswerKind.Unknown => "unknown", _ => "waiting" },
            [.. run.World.Doors.Select(door => (int)Holdings.Of(run.World.Processes[door], written.Key))],
            state,
            state is "lost" or "undone" ? Holdings.EndOf(written.Key) ?? "no server ever had it" : string.Empty);
    }

    private string StateOf(Written written)
    {
        bool isDone = written.Outcome == AnswerKind.Done;
        bool isSeen = written.SeenNs != long.MaxValue;
        if (!isDone && !isSeen)
        {
            return string.Empty;
        }

        int copies = run.World.Doors.Count(door => Holdings.Of(run.World.Processes[door], written.Key) != Copy.None);
        bool isGone = copies == 0 && (Holdings.EndOf(written.Key) is not null || written.EndNs + GraceNs < run.World.NowNs);
        return isGone ? isDone ? "lost" : "undone"
            : isDone && copies == 1 && run.World.Doors.Count > 1 && written.EndNs + AloneNs < run.World.NowNs ? "alone"
            : string.Empty;
    }

    /// <summary>Each read is looked at once, when it has ended. What it missed may be lost later; then that is what is told.</summary>
    private void LookAtReads()
    {
        for (; _readsSeen < run.Ledger.Reads.Count; _readsSeen++)
        {
            Seen read = run.Ledger.Reads[_readsSeen];
            if (read.Missed is { } missed)
            {
                _missed[missed] = read;
            }
        }
    }

    private string TextOf(Seen read) => string.Create(
        CultureInfo.InvariantCulture,
        $"at {read.EndNs / 1e9:0.000} s {run.World.Processes[read.Server].Name} said that {read.Key} is {read.Value ?? "not there"}, although a client had known better for {(read.CallNs - read.Missed!.KnownNs) / 1e6:0.#} ms");
}
