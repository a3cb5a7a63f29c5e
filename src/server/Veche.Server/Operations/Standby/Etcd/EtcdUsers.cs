using Grpc.Core;
using Veche.Api;
using Veche.Api.Replication;
using Veche.Store.Backups;
using Veche.Store.Standby;

namespace Veche.Server.Standby.Etcd;

/// <summary>Only a snapshot has etcd's password hashes. So one is downloaded when the revision of the users has changed.</summary>
/// <param name="members">All that the source's endpoints name.</param>
/// <param name="newFile">Makes an empty file, which is deleted when it is closed.</param>
internal sealed class EtcdUsers(IReadOnlyList<EtcdMember> members, Func<Stream> newFile)
{
    private const string RevisionMetric = "etcd_debugging_auth_revision";

    private SourceUsers? _last;
    private bool _hasAuthStatus;

    /// <summary>etcd's users and roles; null when they are the standby's. The member must have answered a linearizable read before.</summary>
    public async Task<SourceUsers?> ChangedAsync(EtcdMember member, ulong revision, bool isEnabled, CancellationToken cancellationToken)
    {
        ulong current = await RevisionAsync(member, cancellationToken).ConfigureAwait(false);

        // Turning authentication off changes the revision, and turning it on does not.
        async Task<bool> IsCurrentAsync(ulong known, bool wasEnabled) =>
            known == current && (wasEnabled || !await IsEnabledAsync(member, cancellationToken).ConfigureAwait(false));

        if (await IsCurrentAsync(revision, isEnabled).ConfigureAwait(false))
        {
            return null;
        }

        if (_last is null || !await IsCurrentAsync(_last.Revision, _last.IsEnabled).ConfigureAwait(false))
        {
            _last = await DownloadAsync(member, cancellationToken).ConfigureAwait(false);
        }

        return _last;
    }

    /// <summary>
    /// The metric costs etcd no write, and 3.4 has nothing else. AuthStatus serves where HTTP has a port of its own, and only when every member is known
    /// to run 3.5: it goes through the log, and 3.4 crashes on such an entry.
    /// </summary>
    public async Task<ulong> RevisionAsync(EtcdMember member, CancellationToken cancellationToken)
    {
        if (!_hasAuthStatus)
        {
            try
            {
                string metrics = await member.MetricsAsync(cancellationToken).ConfigureAwait(false);
                return (ulong?)MetricsText.Series(metrics, RevisionMetric).Select(static series => (double?)series.Value).FirstOrDefault()
                    ?? throw new SourceException($"{member.Url}: its metrics lack {RevisionMetric}");
            }
            catch (SourceException)
            {
                _hasAuthStatus = await AreAllNewAsync(member, cancellationToken).ConfigureAwait(false);
                if (!_hasAuthStatus)
                {
                    throw;
                }
            }
        }

        AuthStatusResponse status = await member.CallAsync(
            static (invoker, options) => new Api.Auth.AuthClient(invoker).AuthStatusAsync(new AuthStatusRequest(), options).ResponseAsync, cancellationToken)
            .ConfigureAwait(false);
        return status.AuthRevision;
    }

    /// <summary>By a login that cannot succeed.</summary>
    private static Task<bool> IsEnabledAsync(EtcdMember member, CancellationToken cancellationToken) => member.CallAsync(
        static async (invoker, options) =>
        {
            try
            {
                await new Api.Auth.AuthClient(invoker).AuthenticateAsync(new AuthenticateRequest(), options).ConfigureAwait(false);
                return true;
            }
            catch (RpcException exception) when (exception.StatusCode is StatusCode.FailedPrecondition or StatusCode.InvalidArgument)
            {
                return exception.StatusCode == StatusCode.InvalidArgument;
            }
        },
        cancellationToken);

    private async Task<bool> AreAllNewAsync(EtcdMember member, CancellationToken cancellationToken)
    {
        Task<StatusResponse>[] asking = [.. members.Select(each => each.StatusAsync(cancellationToken))];
        await ((Task)Task.WhenAll(asking)).ConfigureAwait(ConfigureAwaitOptions.SuppressThrowing);
        IEnumerable<ulong> known = asking
            .Where(static status => status.IsCompletedSuccessfully && EtcdVersions.Of(status.Result.Version) >= new Version(3, 5))
            .Select(static status => status.Result.Header.MemberId);
        return known.Distinct().Count() == await member.CountMembersAsync(cancellationToken).ConfigureAwait(false);
    }

    private async Task<SourceUsers> DownloadAsync(EtcdMember member, CancellationToken cancellationToken)
    {
        try
        {
            Stream file = newFile();
            await using (file.ConfigureAwait(false))
            {
                await member.DownloadAsync(file, static (_, _) => { }, cancellationToken).ConfigureAwait(false);
                return StandbyCopy.ReadUsers(BackupFile.Open(file, checkHash: true));
            }
        }
        catch (Exception exception) when (exception is IOException or InvalidDataException or UnauthorizedAccessException)
        {
            throw new SourceException($"etcd's users have changed, and the snapshot that has them cannot be stored or read: {exception.Message}", exception);
        }
    }
}
