using Veche.Lab.Comparing;
using Veche.Lab.Systems;

namespace Veche.Lab.Tests;

/// <summary>What the protocols' papers and manuals say that a write costs, measured without knowing the protocol.</summary>
public sealed class CostTests
{
    [Theory]
    [InlineData("raft", "", 3, 4, 1, 1, 2)]
    [InlineData("raft", "", 5, 8, 1, 1, 3)]
    [InlineData("paxos", "", 3, 8, 2, 2, 2)]
    [InlineData("multi-paxos", "", 3, 4, 1, 1, 2)]
    [InlineData("vr", "", 3, 4, 1, 0, 0)]
    [InlineData("vr", "disk=true", 3, 4, 1, 1, 2)]
    [InlineData("kafka", "", 3, 4, 1, 0, 0)]
    [InlineData("kafka", "acks=1", 3, 0, 0, 0, 0)]
    [InlineData("mongodb", "w=1", 3, 0, 0, 0, 0)]
    [InlineData("postgresql", "synchronous_mode=true", 3, 6, 1, 2, 2)]
    [InlineData("postgresql", "synchronous_commit=off", 3, 0, 0, 0, 0)]
    [InlineData("cassandra", "write.consistency=QUORUM", 3, 4, 1, 0, 0)]
    [InlineData("redis", "", 3, 0, 0, 0, 0)]
    public void A_write_costs_what_the_protocol_says(string name, string settings, int servers, double messages, double roundTrips, double syncs, int disks)
    {
        LabSystem system = Catalogue.Find(name);
        var changes = settings.Split(' ', StringSplitOptions.RemoveEmptyEntries)
            .Select(static pair => pair.Split('='))
            .ToDictionary(static pair => pair[0], static pair => pair[1]);
        Assert.Equal(new Cost(messages, roundTrips, syncs, disks), CostMeter.Measure(system, system.With(changes), servers));
    }
}
