using Veche.Api;
using Veche.Remote;
using static Veche.Drills.DrillLoad;

namespace Veche.Drills;

/// <summary>
/// Collects what the end of a drill is judged by: each member's copy of the drill's keys, the last events, and each member's hash of all keys.
/// </summary>
/// <param name="load">Has stopped, but for its watches.</param>
/// <param name="settings">Of the drill.</param>
/// <param name="recording">Gets the answers.</param>
/// <param name="absent">Members that are known not to serve. Each is asked once, and not waited for.</param>
/// <param name="hasIdentity">The drill has a user or a certificate, so authentication may be on.</param>
internal sealed class ClosingTest(DrillLoad load, DrillSettings settings, Recording recording, IReadOnlySet<int> absent, bool hasIdentity)
{
    private const int HashAttempts = 3;

    private readonly Target[] _stores =
        [.. recording.Targets.Where(target => target is { HasEndpoint: true, Kind: not TargetKind.Witness } && !recording.Removed.Contains(target.Number))];

    public async Task RunAsync(long fromRevision)
    {
        RecordingClient client = load.Patient("last", [.. load.Servers.OrderBy(server => absent.Contains(server.Number))]);
        long reached = await MarkAsync(client).ConfigureAwait(false) ?? 0;
        await Task.WhenAll(_stores.Select(store => CopyAsync(store, reached))).ConfigureAwait(false);

        // A watch that has delivered this write has delivered all that any answer has shown.
        recording.LastRevision = reached == 0 ? null : await MarkAsync(client).ConfigureAwait(false);
        if (recording.LastRevision is not { } revision)
        {
            recording.Unknowns.Enqueue($"the last write failed, so watches and hashes were not compared: {client.FailureText}");
            return;
        }

        await CompareAsync(client, revision).ConfigureAwait(false);
        await load.AwaitWatchesAsync(_stores.Where(store => !absent.Contains(store.Number)), revision, CancellationToken.None).ConfigureAwait(false);
        recording.WasCompacted =
            await client.RangeAsync(new RangeRequest { Key = RecordingClient.Bytes(settings.Prefix), Revision = fromRevision }, "linearizable")
                .ConfigureAwait(false) is null;
    }

    private TimeSpan PatienceWith(Target store) => absent.Contains(store.Number) ? TimeSpan.Zero : settings.Patience;

    /// <summary>Commits a write, and returns its revision. Each has a key of its own, since the history ends with the copies.</summary>
    private async Task<long?> MarkAsync(RecordingClient client)
    {
        Call? mark = null;
        await UntilAsync(
            async () => client.NextValue() is var value
                && (mark = await client.PutAsync($"{settings.Prefix}end/{value}", value, "majority").ConfigureAwait(false)).IsAnswered,
            settings.Patience).ConfigureAwait(false);
        return mark is { IsAnswered: true, Revision: > 0 } ? mark.Revision : null;
    }

    private Task<bool> CopyAsync(Target store, long reached)
    {
        RecordingClient client = load.Patient($"copy{store.Number + 1}", store);
        return UntilAsync(async () => (await client.CopyAsync(reached).ConfigureAwait(false)).IsAnswered, PatienceWith(store));
    }

    /// <summary>A compaction between two members' answers makes their hashes incomparable, and may take the revision away.</summary>
    private async Task CompareAsync(RecordingClient writer, long revision)
    {
        (Target Store, StoreHash? Hash, RecordingClient Client)[] answers = [];
        for (int attempt = 0; attempt < HashAttempts; attempt++)
        {
            answers = await Task.WhenAll(_stores.Select(store => HashAsync(store, revision))).ConfigureAwait(false);
            if (answers.Select(static answer => answer.Hash?.CompactRevision).OfType<long>().Distinct().Count() <= 1
                && !answers.Any(static answer => answer.Hash is null && IsCompacted(answer.Client)))
            {
                break;
            }

            revision = await MarkAsync(writer).ConfigureAwait(false) ?? revision;
        }

        if (hasIdentity
            && answers.All(answer => answer.Hash is null && (IsDenied(answer.Client) || IsOptional(answer.Store) || absent.Contains(answer.Store.Number))))
        {
            recording.NotTested.Enqueue("that the members agree on other keys than the drill's: HashKV needs the role root");
            return;
        }

        foreach ((Target store, StoreHash? hash, RecordingClient client) in answers)
        {
            if (hash is not null)
            {
                recording.Hashes.Enqueue(hash);
            }
            else
            {
                (IsOptional(store) ? recording.NotTested : recording.Unknowns).Enqueue($"the hash of {store.Name}: {client.FailureText}");
            }
        }

        // Equal hashes mean something only if a write changes the hash.
        if (answers.FirstOrDefault(static answer => answer.Hash is not null).Hash is { } first
            && await HashAsync(recording.Targets[first.Member], first.Revision - 1).ConfigureAwait(false) is { Hash: { } before } && before.Hash == first.Hash)
        {
            recording.Unknowns.Enqueue(
                $"{recording.Members[first.Member]} gives one hash for revisions {before.Revision} and {first.Revision}, so it compares nothing");
        }
    }

    /// <summary>It reads the whole store, which may take long.</summary>
    private async Task<(Target Store, StoreHash? Hash, RecordingClient Client)> HashAsync(Target store, long revision)
    {
        RecordingClient client = absent.Contains(store.Number) ? load.Patient("last", store) : load.Waiting(settings.RecoveryTimeout, "last", store);
        var request = new HashKVRequest { Revision = revision };
        HashKVResponse? reply = null;
        await UntilAsync(
            async () => (reply = await client.SendAsync((member, options) => new Maintenance.MaintenanceClient(member).HashKVAsync(request, options))
                .ConfigureAwait(false)) is not null || IsDenied(client) || IsCompacted(client) || (IsOptional(store) && client.FailureSays("learner")),
            PatienceWith(store)).ConfigureAwait(false);
        return (store, reply is null ? null : new StoreHash(store.Number, revision, reply.CompactRevision, reply.Hash), client);
    }

    /// <summary>etcd's learners give no hash.</summary>
    private static bool IsOptional(Target store) => store.Kind == TargetKind.Learner;

    private static bool IsCompacted(RecordingClient client) => client.FailureSays("has been compacted");

    private static bool IsDenied(RecordingClient client) => MetricsStatus.IsDenied(client.Failure);
}
