using System.Net;
using Microsoft.Extensions.Configuration;
using Microsoft.Extensions.DependencyInjection;
using Microsoft.Extensions.Hosting;
using Microsoft.Extensions.Logging;
using Microsoft.Extensions.Options;
using Microsoft.Extensions.Primitives;
using Veche.Hosting;
using Veche.Hosting.Peers;
using Veche.Log;
using Veche.Raft;
using Veche.Replica.Autopilot;
using Veche.Replica.Storage;

namespace Veche.Embedding;

/// <summary>Autopilot in an application: its settings come from the configuration, and a member that was removed stops the application.</summary>
internal sealed class EmbeddedAutopilot(string name, ReplicaSettings settings, IServiceProvider services)
{
    private readonly IConfiguration? _configuration = services.GetService<IConfiguration>();
    private AutopilotOptions _options = settings.Autopilot.ToOptions(settings);
    private IChangeToken? _changes;

    /// <summary>Null before the application is started.</summary>
    public AutopilotRunner? Runner { get; private set; }

    /// <summary>Waits until this process is a member, and returns that member's options.</summary>
    /// <param name="options">From the settings.</param>
    /// <param name="hasState">The state machine has applied entries before.</param>
    /// <param name="log">For what an operator should know.</param>
    /// <param name="cancellationToken">Gives up.</param>
    public async Task<ReplicaHostOptions> FindPlaceAsync(ReplicaHostOptions options, bool hasState, ILogger log, CancellationToken cancellationToken)
    {
        _changes = _configuration?.GetReloadToken();
        var files = new AutopilotFiles(options.DataDirectory is { } directory ? DataFiles.OfEmbedded(directory) : null);
        Runner = new AutopilotRunner(ReadOptions, options, files, log);
        AutopilotState state;
        try
        {
            state = await Runner.FindPlaceAsync(known => FindStored(files, options, known, hasState), cancellationToken).ConfigureAwait(false);
        }
        catch (Exception exception) when (exception is IOException or UnauthorizedAccessException)
        {
            throw new HostStartException(exception.Message, exception);
        }

        bool isFromSettings = state.Id == options.Id;
        Dictionary<MemberId, DnsEndPoint> members = isFromSettings ? new(options.InitialMembers) : new() { [state.Id] = options.InitialMembers[options.Id] };
        foreach ((MemberId id, string address) in state.Members)
        {
            if (PeerAddresses.Parse(address) is { } parsed)
            {
                members.TryAdd(id, parsed);
            }
        }

        return options with
        {
            Id = state.Id, ClusterId = state.ClusterId, InitialMembers = members, Join = isFromSettings ? options.Join : state.Joins, Autopilot = Runner,
        };
    }

    /// <summary>A state machine cannot be emptied, so it takes a new process to join under a new id.</summary>
    public void StopApplication() => services.GetService<IHostApplicationLifetime>()?.StopApplication();

    private static StoredMember? FindStored(AutopilotFiles files, ReplicaHostOptions options, AutopilotState known, bool hasState)
    {
        StoredMember? stored = files.FindEmbedded(known, new LogIdentity(options.ClusterId, options.Id));
        return stored is null && (hasState || options.ForceNewCluster)
            ? throw new HostStartException(hasState
                ? "the state machine holds a state, and this process has no log: it was removed, or has lost its log. Empty the state machine's own files."
                : "the data directory has no log, so this member cannot continue the cluster. Use a member that has its data, or restore a backup.")
            : stored;
    }

    private AutopilotOptions ReadOptions()
    {
        if (_changes is { HasChanged: true })
        {
            IChangeToken next = _configuration!.GetReloadToken();
            try
            {
                ReplicaSettings changed = services.GetRequiredService<IOptionsFactory<ReplicaSettings>>().Create(name);
                AutopilotOptions read = changed.Autopilot.ToOptions(changed);
                _options = _options with { Size = read.Size, Seeds = read.Seeds, ReplaceAfter = read.ReplaceAfter };
                _changes = next;
            }
            catch (Exception exception) when (exception is OptionsValidationException or ArgumentException or InvalidOperationException)
            {
                throw new InvalidDataException(exception.Message, exception);
            }
        }

        return _options;
    }
}
