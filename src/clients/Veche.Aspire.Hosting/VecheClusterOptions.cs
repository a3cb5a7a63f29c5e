namespace Aspire.Hosting;

/// <summary>Options of a Veche cluster in an AppHost.</summary>
public sealed class VecheClusterOptions
{
    /// <summary>The number of members. Default 1; from 1 to 7. Three tolerate one failure.</summary>
    public int Members { get; set; } = 1;

    /// <summary>
    /// The parent of the members' data directories; a relative path starts at the AppHost's directory. Default null: in memory. In a cluster of several
    /// members, a stopped in-memory member cannot rejoin until the AppHost restarts.
    /// </summary>
    public string? DataDirectory { get; set; }

    /// <summary>
    /// The first port. Each member takes two, for clients and for peers. Default null: free ports. Required for several members with a data directory, because
    /// their data records the peer addresses.
    /// </summary>
    public int? Port { get; set; }

    /// <summary>The program that runs a member. Default <c>veche</c>, as <c>dotnet tool install --global Veche.Cli</c> puts it on the path.</summary>
    public string Program { get; set; } = "veche";

    /// <summary>
    /// The arguments before <c>serve</c> on the program's command line, such as <c>run --project src/Veche.Cli --</c> for the program
    /// <c>dotnet</c>. Default: none.
    /// </summary>
    public IList<string> ProgramArguments { get; } = [];

    /// <summary>
    /// The container image to run members from instead, such as <c>veche:0.1.0</c>. They keep their data in memory. Default null: no containers.
    /// </summary>
    public string? Image { get; set; }

    internal void Validate()
    {
        ArgumentOutOfRangeException.ThrowIfLessThan(Members, 1, nameof(Members));
        ArgumentOutOfRangeException.ThrowIfGreaterThan(Members, 7, nameof(Members));
        ArgumentException.ThrowIfNullOrWhiteSpace(Program, nameof(Program));
        if (Image is not null && DataDirectory is not null)
        {
            throw new ArgumentException(
                $"Members in containers keep their data in memory. Leave out {nameof(DataDirectory)}, or leave out {nameof(Image)} to run the program itself.");
        }

        if (Port is { } port)
        {
            ArgumentOutOfRangeException.ThrowIfLessThan(port, 1, nameof(Port));
            ArgumentOutOfRangeException.ThrowIfGreaterThan(port, 65536 - (2 * Members), nameof(Port));
        }
        else if (DataDirectory is not null && Members > 1)
        {
            throw new ArgumentException($"{Members} members that keep their data in '{DataDirectory}' find each other at the addresses they began with. Set {nameof(Port)}, so that these stay the same.");
        }
    }
}
