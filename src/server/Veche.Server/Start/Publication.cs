using Veche.Api.Commands;
using Veche.Hosting;
using Veche.Server.Membership;
using Veche.Server.Options;
using Veche.Server.Writes;
using Veche.Store;
using Veche.Store.Directories;

namespace Veche.Server.Start;

/// <summary>Tells the cluster this member's name and addresses, and the log that it is ready.</summary>
internal sealed class Publication(MemberContext member, ReplicaHost host, ServerLog log, CancellationToken stopping, ClusterVersion versions) : IAsyncDisposable
{
    private readonly TaskCompletionSource _skipped = new(TaskCreationOptions.RunContinuationsAsynchronously);
    private readonly PendingSkip? _skip = member.Options.Memory ? null : PendingSkip.Read(DataDirectory.Of(member.Options));

    /// <inheritdoc cref="MemberContext.RevisionsSkipped"/>
    public Task RevisionsSkipped => _skip is null ? Task.CompletedTask : _skipped.Task;

    /// <summary>Ends once the cluster knows them, or the member is stopped. Fails when it has stopped itself before.</summary>
    public Task Done { get; private set; } = Task.CompletedTask;

    public void Start() => Done = Task.Run(RunAsync, CancellationToken.None);

    public async ValueTask DisposeAsync() =>
        await Done.ConfigureAwait(host.Failure is null ? ConfigureAwaitOptions.None : ConfigureAwaitOptions.SuppressThrowing);

    private async Task RunAsync()
    {
        ServerOptions options = member.Options;
        var attributes = new MemberAttributes { Id = member.Identity.Self.Value, Name = options.Name, Incarnation = host.Incarnation, Zone = options.Zone };
        attributes.ClientUrls.AddRange(options.AdvertiseClientUrls.Select(Urls.Plain));
        while (!stopping.IsCancellationRequested)
        {
            if (host.Failure is { } failure)
            {
                // The host refuses at once from now on, so asking again would spin.
                throw new ServerStartException($"the member stopped before it was ready: {failure.Message}", failure);
            }

            try
            {
                // First: then the log has something in it, and one that is empty later was lost.
                await host.ReadBarrierAsync(stopping).ConfigureAwait(false);
                await SkipRevisionsAsync().ConfigureAwait(false);
                MemberAttributes? known = Known();
                if (known is { Incarnation: not 0 } && known.Incarnation != host.Incarnation && host.TryResume(known.Incarnation))
                {
                    attributes.Incarnation = host.Incarnation;
                }

                if (known is null || !Says(known, attributes))
                {
                    if (known is null || known.PeerUrls.Count == 0)
                    {
                        attributes.PeerUrls.AddRange(options.AdvertisePeerUrls.Select(Urls.Plain));
                    }

                    object? result = await host
                        .ProposeAsync(new Command { Member = attributes }.ToBuffer(), stopping)
                        .AsTask()
                        .WaitAsync(stopping).ConfigureAwait(false);
                    if (result is StoreError refused)
                    {
                        host.Expel(refused == StoreErrors.MemberNotFound ? PeerVerdict.Removed : PeerVerdict.LostItsDisk);
                        continue;
                    }
                }

                host.MarkEstablished();
                break;
            }
            catch (Exception exception) when (exception is RefusedException or OutcomeUnknownException)
            {
                // No leader yet; the host has waited already. Saying it twice changes nothing.
                attributes.PeerUrls.Clear();
            }
            catch (OperationCanceledException)
            {
                return;
            }
        }

        if (!stopping.IsCancellationRequested)
        {
            log.Published(options.Name, string.Join(',', attributes.ClientUrls));
            log.Capabilities(EtcdVersion.Minor(await versions.FindAsync(CancellationToken.None).ConfigureAwait(false)));
            log.Ready(string.Join(',', options.ListenClientUrls.Select(Urls.Plain)));
        }
    }

    private async Task SkipRevisionsAsync()
    {
        if (RevisionsSkipped.IsCompleted)
        {
            return;
        }

        // A standby refuses it, and needs none: its revisions are its source's.
        if (_skip!.CommandAt(DateTimeOffset.UtcNow.ToUnixTimeMilliseconds(), host.ForcedTerm) is { } command
            && await host.ProposeAsync(command.ToBuffer(), stopping).AsTask().WaitAsync(stopping).ConfigureAwait(false) is Api.ResponseHeader skipped)
        {
            log.RevisionsSkipped(skipped.Revision);
        }

        DataDirectory.Of(member.Options).DeletePendingSkip();
        _skipped.SetResult();
    }

    private MemberAttributes? Known() => member.Store.Members.FirstOrDefault(known => known.Id == member.Identity.Self.Value);

    private static bool Says(MemberAttributes known, MemberAttributes attributes) =>
        known.Name == attributes.Name
        && (attributes.Zone.Length == 0 || known.Zone == attributes.Zone)
        && known.Incarnation == attributes.Incarnation
        && known.PeerUrls.Count > 0
        && known.ClientUrls.SequenceEqual(attributes.ClientUrls);
}
