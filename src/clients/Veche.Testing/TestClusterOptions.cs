using Microsoft.Extensions.Logging;
using Microsoft.Extensions.Logging.Abstractions;
using Veche.Server.Options;

namespace Veche.Testing;

/// <summary>Options of a <see cref="TestCluster"/>.</summary>
public sealed record TestClusterOptions
{
    /// <summary>How many members. Default 1; from 1 to 7.</summary>
    public int Members { get; init; } = 1;

    /// <summary>
    /// How long the others wait for a silent leader before they elect another; up to twice as long in all. Default 500 ms, at least 100 ms. On a busy
    /// machine, a short timeout causes elections that the test did not ask for.
    /// </summary>
    public TimeSpan ElectionTimeout { get; init; } = TimeSpan.FromMilliseconds(500);

    /// <summary>
    /// Each member gets a clock that stands still until <see cref="TestMember.AdvanceAsync"/> moves it, and calls of <see cref="TestCluster.Client"/> have no
    /// deadline. So nothing times out or expires, however busy the machine is. An election is held at once when no member leads, and never otherwise.
    /// Default false.
    /// </summary>
    public bool ManualTime { get; init; }

    /// <summary>Where the members' logs go. Default nowhere.</summary>
    public ILoggerFactory Loggers { get; init; } = NullLoggerFactory.Instance;

    /// <summary>Changes each member's settings, after the cluster has made its own. Default changes nothing.</summary>
    public Func<ServerOptions, ServerOptions> Configure { get; init; } = static member => member;

    /// <summary>How many more members have a name and addresses, but are no founders and are not started. They join once they are added.</summary>
    internal int Spares { get; init; }

    /// <summary>The number in the first member's name.</summary>
    internal int FirstNumber { get; init; } = 1;

    /// <summary>Each member keeps its data in a directory with its name, below <see cref="TestCluster.Directory"/>.</summary>
    internal bool OnDisk { get; init; }

    /// <summary>Between members, and for clients. Default none.</summary>
    internal (TlsFiles? Peer, TlsFiles? Client) Tls { get; init; }

    internal void Validate()
    {
        ArgumentOutOfRangeException.ThrowIfLessThan(Members, 1, nameof(Members));
        ArgumentOutOfRangeException.ThrowIfGreaterThan(Members, 7, nameof(Members));
        ArgumentOutOfRangeException.ThrowIfLessThan(ElectionTimeout, TimeSpan.FromMilliseconds(100), nameof(ElectionTimeout));
        ArgumentOutOfRangeException.ThrowIfGreaterThan(ElectionTimeout, TimeSpan.FromSeconds(50), nameof(ElectionTimeout));
    }
}
