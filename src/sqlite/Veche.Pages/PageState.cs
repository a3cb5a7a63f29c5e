using System.Collections.Immutable;
using Veche.Raft;

namespace Veche.Pages;

/// <summary>One process of a member. A restarted member has another number, so it never continues its predecessor's turn.</summary>
internal readonly record struct WriterId(MemberId Member, long Process);

/// <summary>Names a content of the file, committed or not: the turn that wrote it, and how many transactions have changed the file.</summary>
internal readonly record struct FileVersion(long Turn, long Number);

/// <summary>The replicated state at one entry. All but the slots in its maps is equal at all members.</summary>
internal sealed record PageState
{
    public const int MaxWriters = 256;
    public const int MaxEndedTurns = 4096;

    public LogPosition Applied { get; init; }

    /// <summary>The number of the current turn, which is also how many have ended.</summary>
    public long Turn { get; init; }

    /// <summary>How many steps of the current turn are applied.</summary>
    public long Steps { get; init; }

    /// <summary>The first has the turn, and the others wait for it.</summary>
    public ImmutableArray<WriterId> Writers { get; init; } = [];

    /// <summary>The <see cref="Steps"/> of the last turns, oldest first. A writer finds its outcome here, also after it has installed a snapshot.</summary>
    public ImmutableList<long> EndedTurns { get; init; } = [];

    public FileVersion Version { get; init; }

    public long Length { get; init; }

    public PageMap Pages { get; init; } = PageMap.Empty;

    /// <summary><see cref="Pages"/> with the fragments of an unfinished commit. No reader sees it.</summary>
    public PageMap Staged { get; init; } = PageMap.Empty;

    public WriterId? Holder => Writers.IsEmpty ? null : Writers[0];

    /// <summary>Null when that turn is forgotten.</summary>
    public long? StepsOf(long turn) => turn == Turn ? Steps : Turn - turn <= EndedTurns.Count ? EndedTurns[^(int)(Turn - turn)] : null;

    public PageState Enqueue(WriterId writer) => Writers.Contains(writer) || Writers.Length == MaxWriters ? this : this with { Writers = Writers.Add(writer) };

    public PageState EndTurn() => this with
    {
        Turn = Turn + 1,
        Steps = 0,
        Writers = Writers.RemoveAt(0),
        EndedTurns = (EndedTurns.Count == MaxEndedTurns ? EndedTurns.RemoveAt(0) : EndedTurns).Add(Steps),
        Staged = Pages,
    };
}
