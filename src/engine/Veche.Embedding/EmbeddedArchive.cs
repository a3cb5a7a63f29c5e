using System.Net;
using System.Text;
using Microsoft.Extensions.Logging;
using Veche.Archive;
using Veche.Hosting;
using Veche.Hosting.Archiving;
using Veche.Raft;
using Veche.Replica;

namespace Veche.Embedding;

/// <summary>An embedded member as the writer of its archive sees it. Thread-safe.</summary>
internal sealed class EmbeddedArchive : IArchivedMember, IEngineCalls
{
    private readonly ArchiveWriter _writer;
    private readonly Lazy<Task> _stopped;

    /// <summary>The leader writes within an interval, and a follower sees that within another. The rest is for the storage.</summary>
    private readonly TimeSpan _maxLag;
    private ReplicaHost? _host;

    /// <exception cref="HostStartException">The location or the key file cannot be used.</exception>
    public EmbeddedArchive(string name, ReplicaSettings settings, ReplicaHostOptions options, ILogger log)
    {
        string setting = $"{ReplicaSettingsCheck.SectionOf(name)}:{nameof(settings.Archive)}";
        string directory = options.DataDirectory is { } data ? Path.TrimEndingDirectorySeparator(Path.GetFullPath(data)) : "memory";
        DnsEndPoint own = options.InitialMembers[options.Id];
        var setup = new ArchiveSetup(settings.Archive!, options.ClusterId, setting)
        {
            Interval = settings.ArchiveInterval,
            Policy = settings.ArchivePolicy with { RetentionMs = (long)settings.ArchiveRetention.TotalMilliseconds },
            KeyFile = settings.ArchiveKeyFile,
            Backlog = new LogBacklog(
                options.DataDirectory is null ? null : LogBacklog.FreeFactor * options.MinFreeDiskBytes, GC.GetGCMemoryInfo().TotalAvailableMemoryBytes),
            Clock = options.Clock,
            Description = $"the cluster of member {options.Id.Value} on {Environment.MachineName} ({directory}, {own.Host}:{own.Port})",

            // A new container keeps its address, but not always its host name. A loopback address is the same on every machine.
            Address = $"{directory} {(IsLoopback(own.Host) ? Environment.MachineName : null)} {own.Host}:{own.Port}",
        };
        try
        {
            _writer = new ArchiveWriter(setup, log);
        }
        catch (Exception exception) when (exception is IOException or InvalidDataException)
        {
            throw new HostStartException($"{setting} {setup.Location}: {exception.Message}", exception);
        }

        _maxLag = (3 * setup.Interval) + TimeSpan.FromSeconds(2);
        _stopped = new Lazy<Task>(() => _writer.DisposeAsync().AsTask());
    }

    public ReplicaHost Host => _host!;

    public long Revision => Host.Status.AppliedIndex;

    public ReadOnlySpan<byte> Magic => "\0veche.archive.1\0"u8;

    /// <inheritdoc cref="ArchiveWriter.ListedThrough"/>
    public long Through => _writer.ListedThrough;

    /// <inheritdoc cref="ArchiveWriter.Lag"/>
    public TimeSpan Lag => _writer.Lag;

    /// <summary>Why the archive may not restore what this member has; null when nothing is known against it.</summary>
    public string? Problem => _writer switch
    {
        { Trouble: { } trouble } => $"its archive cannot be written: {trouble.TrimEnd('.')}",
        { MissingTimelines: > 0 } => "the members do not share one archive",
        { IsUnconfirmed: true } => "it may be a clone of its archive's earlier owner, so a restore needs a choice. The log says what to do",
        { Rivals: > 0 } => "a second cluster has claimed its archive. The log says what to do",
        { Lag: var lag } when lag > _maxLag => $"its archive is {(long)lag.TotalSeconds} s behind",
        _ => null,
    };

    /// <summary>Too short for a command's header, so no state machine sees it.</summary>
    private static ReadOnlyMemory<byte> EmptyEntry { get; } = "veche.mark"u8.ToArray();

    public void Start(ReplicaHost host)
    {
        _host = host;
        _writer.Start(this);
    }

    /// <summary>Writes what is missing, if that is quickly done. It may be called again.</summary>
    public Task StopAsync() => _stopped.Value;

    public async Task<(IStateImage Image, long Revision)?> CaptureAsync(CancellationToken cancellationToken) =>
        await Host.CaptureTrustedAsync(cancellationToken).ConfigureAwait(false) is { Image: var image } ? (image, image.Applied.Index) : null;

    public async Task CommitEmptyEntryAsync(CancellationToken cancellationToken)
    {
        MemberStatus before = Host.Status;
        Host.Append(EmptyEntry, before.Role == Role.Leader ? before.Term : throw new RefusedException(RefusalReason.NotLeader, "this member does not lead"));
        while (Host.Status.AppliedIndex <= before.LastIndex)
        {
            await Pause.ForAsync(10, cancellationToken).ConfigureAwait(false);
        }
    }

    public Task<string?> AskTimelineAsync(MemberId other, CancellationToken cancellationToken) =>
        this.TryAskAsync(Host, Host.Options, other, [], static answer => new StreamReader(answer).ReadToEnd()).WaitAsync(cancellationToken);

    public byte[] Answer(MemberId from, Stream request) => Encoding.UTF8.GetBytes(_writer.Timeline?.Id ?? string.Empty);

    public void Taken(long throughIndex) => Host.LogTaken(throughIndex);

    private static bool IsLoopback(string host) =>
        IPAddress.TryParse(host, out IPAddress? ip) ? IPAddress.IsLoopback(ip) : host.Equals("localhost", StringComparison.OrdinalIgnoreCase);
}
