using System.Collections.Concurrent;
using Grpc.Core;
using Veche.Hosting;
using Veche.Raft;

namespace Veche.Server.Membership;

/// <summary>
/// The version that the cluster speaks: the lowest of its members', as in etcd. Members tell each other their versions with every sign of life, and a
/// member that is replaced by another release is heard anew, so there is nothing to keep.
/// </summary>
internal sealed class ClusterVersion(MemberContext member, MemberDirectory directory, ServerLog? log = null)
{
    /// <summary>How long a question after the version waits for members that are connected and were not heard yet.</summary>
    private static readonly TimeSpan Patience = TimeSpan.FromMilliseconds(500);

    private readonly ConcurrentDictionary<MemberId, MemberVersion> _heard = [];
    private readonly System.Threading.Lock _limitLock = new();

    /// <summary>See <see cref="MemberVersion.MaxResponseBytes"/>.</summary>
    public long? OwnMaxResponseBytes => member.Identity.IsWitness ? null : member.Budget.Store.MaxAnswerBytes;

    /// <summary>See <see cref="MemberVersion.MaxLeases"/>.</summary>
    public long? OwnMaxLeases => member.Identity.IsWitness ? null : member.StateMemory.OwnMaxLeases;

    /// <summary>See <see cref="MemberVersion.Settings"/>.</summary>
    public string OwnSettings { get; } = SharedSettings.Of(member.Options);

    /// <summary>The version of etcd that this member reports.</summary>
    public string Own => member.Options.ReportedEtcdVersion;

    /// <summary>The cluster version by what is known now, such as 3.5.0. Members that have not been heard since this one started do not count.</summary>
    public string Current => EtcdVersion.ClusterOf(Others()
        .Select(other => _heard.GetValueOrDefault(other)?.Etcd)
        .OfType<string>()
        .Aggregate(Own, EtcdVersion.Lower));

    /// <summary>Asks another member for a sign of life, and learns its version by it.</summary>
    /// <exception cref="RefusedException">It is not connected, or did not answer.</exception>
    public async ValueTask AskAsync(MemberId other, CancellationToken cancellationToken)
    {
        ReadOnlyMemory<byte> answer = await member.Host.CallAsync(other, new byte[] { RoundTrips.CallKind }, cancellationToken).ConfigureAwait(false);
        var version = MemberVersion.Decode(answer.Span);
        if (version.Settings != SettingsOf(other)
            && SharedSettings.Differences([(member.Options.Name, OwnSettings), (directory.NameOf(other), version.Settings)]) is { Length: > 0 } differences)
        {
            log?.SettingsDiffer(differences);
        }

        _heard[other] = version;
        ShareLimit();
    }

    /// <summary>A member's <see cref="SharedSettings"/> as last heard; empty when they are not known.</summary>
    public string SettingsOf(MemberId id) => id == member.Identity.Self ? OwnSettings : _heard.GetValueOrDefault(id)?.Settings ?? string.Empty;

    /// <summary>Adopts the lowest limits that the other members have named, so that all refuse the same requests.</summary>
    public void ShareLimit()
    {
        lock (_limitLock)
        {
            member.Store.LimitAnswers(Others().Min(other => _heard.GetValueOrDefault(other)?.MaxResponseBytes) ?? long.MaxValue);
            member.StateMemory.LimitLeases(Others().Min(other => _heard.GetValueOrDefault(other)?.MaxLeases) ?? long.MaxValue);
        }
    }

    /// <summary>The cluster version, after asking those members that are connected and were not heard yet: right after a start that is all of them.</summary>
    public async ValueTask<string> FindAsync(CancellationToken cancellationToken)
    {
        List<MemberId> silent = [.. Others().Where(other => !_heard.ContainsKey(other) && member.Host.IsConnected(other))];
        if (silent.Count > 0)
        {
            await TryAskAsync(silent, cancellationToken).ConfigureAwait(false);
        }

        return Current;
    }

    /// <summary>
    /// Asks all others whether they know something; null when they do. What a member said earlier does not count: it may have gone back to an earlier
    /// version since.
    /// </summary>
    public async ValueTask<Status?> FindWhoIsBehindAsync(SharedFeature feature, CancellationToken cancellationToken)
    {
        List<MemberId> others = [.. Others()];
        bool[] answered = await TryAskAsync(others, cancellationToken).ConfigureAwait(false);
        return feature.Judge(others.Select((other, i) => (directory.NameOf(other), answered[i] ? _heard[other] : null)));
    }

    private IEnumerable<MemberId> Others() => member.Host.Status.Configuration.AllMembers.Where(other => other != member.Identity.Self);

    private async Task<bool[]> TryAskAsync(List<MemberId> others, CancellationToken cancellationToken)
    {
        using Deadline limit = member.Clock.Limit(Patience, cancellationToken);
        return await Task.WhenAll(others.Select(other => TryAskAsync(other, limit.Token))).ConfigureAwait(false);
    }

    private async Task<bool> TryAskAsync(MemberId other, CancellationToken cancellationToken)
    {
        try
        {
            await AskAsync(other, cancellationToken).ConfigureAwait(false);
            return true;
        }
        catch (Exception exception) when (exception is RefusedException or OperationCanceledException)
        {
            // It is asked again with the next question, and by itself every few seconds.
            return false;
        }
    }
}
