using System.Collections.Concurrent;
using Veche.Lab.Incidents;
using Veche.Lab.Incidents.Lessons;

namespace Veche.Lab.Tests;

/// <summary>What a setting or a rule is for: without it, it happens within a few seeds; with it, not in ten times as many.</summary>
public sealed class LessonTests
{
    private static readonly ConcurrentDictionary<string, Lazy<ExperimentResult>> ShownRuns = [];

    public static TheoryData<string> Names => [.. LessonCatalogue.All.Select(static lesson => lesson.Name)];

    [Theory]
    [Trait("Category", "Slow")]
    [MemberData(nameof(Names))]
    public void Happens_without_it_and_not_with_it(string name)
    {
        Incident lesson = IncidentCatalogue.Find(name, LessonCatalogue.All);
        ExperimentResult shown = Shown(lesson);
        Assert.InRange(shown.Experiment.Seed, 1UL, (ulong)lesson.Seeds);
        Assert.True(lesson.Happened(shown));
        AssertCured(lesson, (int)shown.Experiment.Seed, seeds: 1);
    }

    [Theory]
    [Trait("Category", "Slow")]
    [MemberData(nameof(Names))]
    public void Does_not_happen_with_it_in_ten_times_as_many_seeds(string name)
    {
        Incident lesson = IncidentCatalogue.Find(name, LessonCatalogue.All);
        AssertCured(lesson, firstSeed: 1, lesson.Seeds * 10);
    }

    /// <summary>The run that <c>veche lab lesson</c> shows without the setting, made once for all tests that look at it.</summary>
    internal static ExperimentResult Shown(Incident lesson) =>
        ShownRuns.GetOrAdd(lesson.Name, _ => new(() => lesson.Experiment(lesson.Bad, lesson.FirstSeed()).Run())).Value;

    private static void AssertCured(Incident lesson, int firstSeed, int seeds) =>
        Assert.DoesNotContain(Enumerable.Range(firstSeed, seeds), seed => lesson.Happened(lesson.Experiment(lesson.Good, (ulong)seed).Run()));
}
