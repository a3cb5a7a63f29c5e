using Veche.Archive;
using Veche.Replica;

namespace Veche.Simulation.Archives;

/// <summary>The archive of an embedded cluster. Restored to any entry or time, it must give what the scenario's model had there.</summary>
internal sealed class MachineArchive(SimulatedWorld world, SimulationRandom random, Func<bool> hasFaults) : ArchiveStorage(world, random)
{
    private const int Looks = 6;
    private const long CatchUpNs = 30_000_000_000;

    private readonly SimulatedWorld _world = world;

    /// <summary>When any member first applied each entry.</summary>
    private readonly List<long> _appliedMs = [0];

    protected override bool MayBeAway => hasFaults();

    /// <summary>Every second world has one. It draws from a generator of its own.</summary>
    public static MachineArchive? Of(SimulatedWorld world, ulong seed, Func<bool> hasFaults) =>
        new SimulationRandom(seed ^ 0xA4C4_17E0) is var random && random.Chance(0.5) ? new MachineArchive(world, random, hasFaults) : null;

    public void Applied(long index) => _appliedMs.AddRange(Enumerable.Repeat(NowMs, (int)Math.Max(0, index + 1 - _appliedMs.Count)));

    /// <summary>Runs the healed world until the archive has all that is applied now, and then restores from it.</summary>
    /// <param name="create">Makes an empty state machine.</param>
    /// <param name="judge">Compares a restored one with the model, at the entry where it stands.</param>
    public void Check<TMachine>(Func<TMachine> create, Action<TMachine> judge)
        where TMachine : IStateMachine
    {
        long applied = _appliedMs.Count - 1;
        long endNs = _world.NowNs + CatchUpNs;
        while (!(ArchiveCatalog.Of(Names).Latest?.End?.Last.Index >= applied))
        {
            Require(_world.NowNs < endNs, "an archive lacks what was committed", $"{applied} entries were applied a while ago");
            _world.RunUntil(_world.NowNs + (CatchUpNs / 100));
        }

        ArchiveCatalog catalog = ArchiveCatalog.Of(Names);
        foreach (ArchiveStretch timeline in catalog.Stretches.Where(static timeline => timeline.First is not null))
        {
            for (int look = 0; look < Looks; look++)
            {
                long index = Random.Between(timeline.First!.Last.Index, timeline.End!.Last.Index);
                Require(Restore(new ArchiveTarget(index, null)) == index, "an archive restores another entry than was asked for", $"{index} in {timeline.Id}");

                long timeMs = Random.Between(timeline.First.TimeMs, Math.Max(timeline.First.TimeMs, timeline.EndTimeMs));
                long written = timeline.Chain.TakeWhile(segment => segment.TimeMs <= timeMs).Select(static segment => segment.Last.Index).LastOrDefault();
                long restored = timeline.Chain.Count == 0 ? 0 : Restore(new ArchiveTarget(null, timeMs));
                bool isInTime = restored >= written && _appliedMs[(int)restored] <= timeMs;
                Require(isInTime, "an archive restores another time than was asked for", $"{restored} for {timeMs}");
            }

            long Restore(ArchiveTarget target)
            {
                TMachine machine = create();
                ArchiveSearchResult result = new ArchiveSearch(catalog, Read).Run(new ReplayedMachine(machine), target with { Timeline = timeline.Id });
                Require(result.IsFound, "an archive does not restore a point that it has", $"{target} in {timeline.Id}: {result}");
                judge(machine);
                _world.Count("archived revisions restored");
                return machine.Applied.Index;
            }
        }
    }

    private static void Require(bool holds, string violation, string details)
    {
        if (!holds)
        {
            throw new ViolationException(violation, details);
        }
    }
}
