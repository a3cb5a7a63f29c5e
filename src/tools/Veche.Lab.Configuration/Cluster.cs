using Veche.Lab.Configuration.Dialects;
using Veche.Lab.Configuration.Syntax;

namespace Veche.Lab.Configuration;

/// <summary>The files of one cluster and of its clients.</summary>
/// <param name="Name">Stays the same from run to run, so that a risk can be accepted for it.</param>
/// <param name="Dialect">Null where the files are yet to show it.</param>
/// <param name="Sources">They may also have other clusters.</param>
internal sealed record Cluster(string Name, Dialect? Dialect, Source[] Sources)
{
    /// <summary>Chooses its documents among those of the sources; null for all.</summary>
    public Func<Document, bool>? Takes { get; init; }

    /// <summary>Its servers are not among the files.</summary>
    public bool HasOnlyClients { get; init; }

    /// <summary>Why its files cannot be judged; null if they can.</summary>
    public string? Trouble { get; init; }
}
