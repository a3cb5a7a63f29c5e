using Veche.Archive;

namespace Veche.Hosting.Archiving;

/// <summary>How a member archives, and how it names itself in its claims.</summary>
/// <param name="Location">A directory, or s3://BUCKET/FOLDER.</param>
/// <param name="ClusterId">Whose archive it is.</param>
/// <param name="Setting">The name of the setting that has the location, for messages.</param>
internal sealed record ArchiveSetup(string Location, ulong ClusterId, string Setting)
{
    public required TimeSpan Interval { get; init; }

    public required ArchivePolicy Policy { get; init; }

    public required string? KeyFile { get; init; }

    public required LogBacklog Backlog { get; init; }

    public required MemberClock Clock { get; init; }

    /// <summary>The member's name, machine, directory and peer addresses, for an operator.</summary>
    public required string Description { get; init; }

    /// <inheritdoc cref="Replica.Forks.ArchiveClaim.Address"/>
    public required string Address { get; init; }

    public Func<string, IArchiveStorage> Open { get; init; } = ArchiveLocation.OpenUnbounded;

    /// <summary>How long a call to the storage may go without progress.</summary>
    public TimeSpan Timeout { get; init; } = BoundedStorage.DefaultTimeout;
}
