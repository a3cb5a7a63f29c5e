using System.Collections.Immutable;

namespace Veche.Pages.Tests;

/// <summary>What a page store must hold, by the rules of docs/design/sqlite.md. Pages that are not listed are zeros.</summary>
internal sealed record PageModel
{
    public long Turn { get; init; }

    public long Steps { get; init; }

    public ImmutableList<WriterId> Writers { get; init; } = [];

    public ImmutableList<long> EndedTurns { get; init; } = [];

    public FileVersion Version { get; init; }

    public long Length { get; init; }

    public ImmutableDictionary<int, byte[]> Pages { get; init; } = ImmutableDictionary<int, byte[]>.Empty;

    public ImmutableDictionary<int, byte[]> Staged { get; init; } = ImmutableDictionary<int, byte[]>.Empty;

    public string Fields => $"{Turn} {Steps} [{string.Join(',', Writers)}] [{string.Join(',', EndedTurns)}] {Version} {Length}";

    public static string FieldsOf(PageState state) => new PageModel
    {
        Turn = state.Turn,
        Steps = state.Steps,
        Writers = [.. state.Writers],
        EndedTurns = state.EndedTurns,
        Version = state.Version,
        Length = state.Length,
    }.Fields;

    public static byte[] PageOf(ImmutableDictionary<int, byte[]> pages, int page) => pages.GetValueOrDefault(page) ?? new byte[Page.Bytes];

    public PageModel Request(WriterId writer) => Writers.Contains(writer) ? this : this with { Writers = Writers.Add(writer) };

    public PageModel EndTurn() => this with { Turn = Turn + 1, Steps = 0, Writers = Writers.RemoveAt(0), EndedTurns = EndedTurns.Add(Steps), Staged = Pages };

    public PageModel Step(Dictionary<int, byte[]> written, StepEffects effects, long version, long length)
    {
        PageModel next = this with { Steps = Steps + 1, Staged = Staged.SetItems(written) };
        if (effects.HasFlag(StepEffects.Commit))
        {
            var kept = next.Staged.Where(page => (long)page.Key * Page.Bytes < length).ToImmutableDictionary();
            next = next with { Pages = kept, Staged = kept, Length = length, Version = version == Version.Number ? Version : new(Turn, version) };
        }

        next = effects.HasFlag(StepEffects.Release) ? next.EndTurn() : next;
        return effects.HasFlag(StepEffects.Requeue) ? next.Request(Writers[0]) : next;
    }
}
