using Microsoft.Extensions.Logging;
using Veche.Api.Replication;
using Veche.Archive;
using Veche.Hosting;
using Veche.Hosting.Archiving;
using Veche.Raft;
using Veche.Replica;
using Veche.Server.Dashboard;
using Veche.Server.Options;
using Veche.Server.Start;

namespace Veche.Server.Archiving;

/// <summary>A server as the writer of its archive sees it.</summary>
internal sealed class ArchivedServer(MemberContext member, ReplicaHost host, OtherReports others, ArchiveWriter writer) : IArchivedMember
{
    private const string Setting = "--veche-archive";

    public ReplicaHost Host => host;

    public long Revision => member.Store.CurrentRevision;

    /// <summary>Opens what the options name; null when there is to be no archive.</summary>
    /// <exception cref="ServerStartException">It cannot be used; the message says why and what to do.</exception>
    public static ArchiveWriter? CreateWriter(MemberContext member, ILoggerFactory loggers)
    {
        ServerOptions options = member.Options;
        if (options.Archive is not { } location || member.IsWitness)
        {
            return null;
        }

        try
        {
            string directory = options.Memory ? "memory" : Path.GetFullPath(options.DataDirectory);
            var setup = new ArchiveSetup(location, member.Identity.ClusterId, Setting)
            {
                Interval = options.ArchiveInterval,
                Policy = options.ArchivePolicy with { RetentionMs = (long)options.ArchiveRetention.TotalMilliseconds },
                KeyFile = options.ArchiveKeyFile,
                Backlog = options.ArchiveBacklog ?? new LogBacklog(
                    options.Memory ? null : LogBacklog.FreeFactor * VolumeLimits.Of(options.DataDirectory).MinFreeBytes,
                    options.HeapBytes ?? GC.GetGCMemoryInfo().TotalAvailableMemoryBytes),
                Clock = member.Clock,
                Description =
                    $"the cluster of {options.Name} on {Environment.MachineName} ({directory}, {string.Join(' ', options.AdvertisePeerUrls.Select(Urls.Plain))})",
                Address = AddressOf(options, Environment.MachineName),
                Open = options.OpenArchive,
                Timeout = options.ArchiveTimeout,
            };
            var writer = new ArchiveWriter(setup, loggers.CreateLogger("veche"));
            member.LogReaders.Add(writer);
            return writer;
        }
        catch (Exception exception) when (exception is IOException or InvalidDataException)
        {
            throw new ServerStartException($"{Setting} {location}: {exception.Message}", exception);
        }
    }

    /// <summary>
    /// A new container keeps its URLs, but not always its host name. So the host name counts only where the URLs would be the same on every machine.
    /// </summary>
    public static string AddressOf(ServerOptions options, string host)
    {
        static string[] Remote(IEnumerable<Uri> urls) =>
            [.. urls.Where(static url => !Urls.IsSocketFile(url) && !url.IsLoopback && Urls.HostOf(url) is not ("0.0.0.0" or "::")).Select(Urls.Plain)];
        string[] urls = Remote(options.AdvertisePeerUrls) is [_, ..] peers ? peers
            : [.. Remote(options.AdvertiseClientUrls).DefaultIfEmpty(host), .. options.AdvertisePeerUrls.Select(Urls.Plain)];
        string directory = options.Memory ? "memory" : Path.TrimEndingDirectorySeparator(Path.GetFullPath(options.DataDirectory));
        return string.Join(' ', [directory, .. urls.Order(StringComparer.Ordinal)]);
    }

    public Task<(IStateImage Image, long Revision)?> CaptureAsync(CancellationToken cancellationToken) => Task.FromResult(Capture());

    public Task CommitEmptyEntryAsync(CancellationToken cancellationToken) => host.ProposeAsync(new CommandBuffer(0), cancellationToken).AsTask();

    public async Task<string?> AskTimelineAsync(MemberId other, CancellationToken cancellationToken) =>
        (await others.AskAsync(other, long.MaxValue, cancellationToken).ConfigureAwait(false)).Now?.Archive?.Timeline;

    public void Taken(long throughIndex) => member.LogReaders.Taken(writer, throughIndex);

    private (IStateImage Image, long Revision)? Capture()
    {
        if (member.Guard.Reason is not null)
        {
            // A state that is not to be trusted is not kept. Leadership is on its way to another member.
            return null;
        }

        // Half of a standby's copy is no state to restore. The second look shows that the first was of the captured state.
        StandbyState standby = member.Store.Standby;
        IStateImage image = member.Store.Capture(out long revision);
        if (standby.Role != ClusterRole.Copying && standby.Generation == member.Store.Standby.Generation)
        {
            return (image, revision);
        }

        image.Dispose();
        return null;
    }
}
