using Veche.Lab.Incidents;

namespace Veche.Lab.Tests;

public sealed class IncidentTests
{
    public static TheoryData<string> Names => [.. IncidentCatalogue.All.Select(static incident => incident.Name)];

    [Theory]
    [Trait("Category", "Slow")]
    [MemberData(nameof(Names))]
    public void Happens_with_the_setting_that_caused_it_and_not_with_the_one_that_cures_it(string name)
    {
        Incident incident = IncidentCatalogue.Find(name, IncidentCatalogue.All);
        ulong[] seeds = [1, 2, 3];

        // Elections are random on purpose, so now and then the one in the middle leads, and all is well even so.
        Assert.Contains(seeds, seed => incident.Happened(incident.Experiment(incident.Bad, seed).Run()));
        Assert.DoesNotContain(seeds, seed => incident.Happened(incident.Experiment(incident.Good, seed).Run()));
    }
}
