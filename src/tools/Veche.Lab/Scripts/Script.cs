using Veche.Lab.Clients;
using Veche.Lab.Settings;

namespace Veche.Lab.Scripts;

/// <summary>What is broken when, and what clients ask besides. Drawn or written before the run, so that it is the same for every system.</summary>
internal sealed record Script
{
    private const long Millisecond = 1_000_000;

    /// <summary>The drawn faults, with what they do.</summary>
    public static readonly IReadOnlyList<KeyValuePair<string, string>> Faults = DrawnFaults.All;

    /// <summary>What people call it.</summary>
    public required string Name { get; init; }

    internal IReadOnlyList<(Moment When, Step What)> Steps { get; init; } = [];

    /// <summary>For each step, its line in the text; empty for a drawn fault.</summary>
    internal IReadOnlyList<(int Number, string Text)> Lines { get; init; } = [];

    /// <summary>True when <c>--fault</c> knows it by its name.</summary>
    internal bool IsBuiltIn { get; init; }

    /// <summary>Its lines, when it has no file and <c>--step</c> gives them.</summary>
    internal IReadOnlyList<string>? Inline { get; init; }

    /// <summary>False when clients ask only what the script says.</summary>
    internal bool HasClients { get; init; } = true;

    /// <summary>Time between two writes of a client, all the time; null for clients that hurry around moments that matter.</summary>
    internal long? PaceNs { get; init; }

    /// <summary>What its clients do.</summary>
    internal Workload Workload => !HasClients ? Workload.None
        : PaceNs is { } pace ? new Workload { IntervalNs = pace, HurriedNs = pace }
        : new Workload { Moments = [.. Moments.Order()], HurriedNs = HurriedNs };

    /// <summary>Time between two writes of a client around a moment that matters; longer where there are many of them.</summary>
    internal long HurriedNs => (Moments.Count > 10 ? 50 : 10) * Millisecond;

    /// <summary>Moments that are known before, for clients to hurry at.</summary>
    internal IReadOnlyList<long> Moments
    {
        get
        {
            List<long> moments = [];
            long beforeNs = 0;
            foreach ((Moment when, _) in Steps)
            {
                if (when.KnownNs(beforeNs) is not { } timeNs)
                {
                    break;
                }

                moments.Add(timeNs);
                beforeNs = timeNs;
            }

            return [.. moments.Distinct()];
        }
    }

    /// <summary>A fault for three servers in one data centre. Its moment is drawn from the seed, and does not depend on the system.</summary>
    /// <exception cref="LabException">There is no such fault.</exception>
    public static Script Draw(string fault, ulong seed) => DrawnFaults.Draw(fault, seed, 3);

    /// <summary>Checks what its requests set after <c>with</c>.</summary>
    /// <exception cref="LabException">The system has no such setting or value; the message has the line.</exception>
    public void Check(SettingValues settings)
    {
        foreach ((int index, (_, Step what)) in Steps.Index())
        {
            try
            {
                settings.With((what as Step.Ask)?.With ?? []);
            }
            catch (LabException exception)
            {
                throw new LabException($"{Name}, line {Lines[index].Number}: {exception.Message}");
            }
        }
    }
}
