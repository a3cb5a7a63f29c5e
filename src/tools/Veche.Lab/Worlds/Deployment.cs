using Veche.Lab.Settings;

namespace Veche.Lab.Worlds;

/// <summary>Which processes a system has, and on which machines.</summary>
internal sealed class Deployment
{
    private readonly List<Placement> _placements = [];

    internal Deployment(int servers, SettingValues settings)
    {
        Servers = servers;
        Settings = settings;
    }

    /// <summary>Machines with a database server, numbered from 1. Clients are beside them.</summary>
    public int Servers { get; }

    /// <summary>The settings of the run.</summary>
    public SettingValues Settings { get; }

    /// <summary>How many data centres the servers are spread over.</summary>
    public int DataCentres { get; internal init; } = 1;

    internal Func<SettingValues, bool> AcknowledgesWrites { get; init; } = static _ => true;

    internal IReadOnlyList<Placement> Placements => _placements;

    /// <summary>Whom clients may ask.</summary>
    internal IReadOnlyList<int> Doors { get; private set; } = [];

    /// <summary>Puts a process on a machine.</summary>
    /// <param name="name">What people call it.</param>
    /// <param name="site">The machine's number; one above <see cref="Servers"/> is a machine of its own, and 0 is where no fault reaches.</param>
    /// <param name="create">Makes the node, at each start of the process.</param>
    /// <param name="hasOwnPower">It runs on when the machine loses power, as a power switch does.</param>
    /// <returns>Its address.</returns>
    public int Add(string name, int site, Func<Node> create, bool hasOwnPower = false)
    {
        _placements.Add(new Placement(name, site, create, hasOwnPower));
        return _placements.Count - 1;
    }

    /// <summary>Puts a process of a kind on each machine with a database server.</summary>
    /// <param name="name">What people call them; the machine's number follows.</param>
    /// <param name="create">Makes the node of a machine, given the addresses of all of its kind and which of them it is, from 0.</param>
    /// <param name="hasOwnPower">They run on when their machines lose power.</param>
    /// <returns>Their addresses.</returns>
    public int[] AddToEach(string name, Func<IReadOnlyList<int>, int, Node> create, bool hasOwnPower = false)
    {
        int[] addresses = new int[Servers];
        for (int i = 0; i < Servers; i++)
        {
            int number = i;
            addresses[i] = Add($"{name} {i + 1}", i + 1, () => create(addresses, number), hasOwnPower);
        }

        return addresses;
    }

    /// <summary>
    /// The data centre of a machine, from 1: servers are dealt out in turn. A machine without a server stands for a replicated service, such as
    /// Kafka's controllers, and is in none of them: 0.
    /// </summary>
    public int DataCentreOf(int site) => site >= 1 && site <= Servers ? ((site - 1) % DataCentres) + 1 : 0;

    /// <summary>Says whom clients ask; the first is on machine 1, and so on.</summary>
    public void OpenTo(IReadOnlyList<int> servers) => Doors = servers;
}

/// <summary>A process and its machine.</summary>
internal sealed record Placement(string Name, int Site, Func<Node> Create, bool HasOwnPower);
