using Google.Protobuf;
using Veche.Api;
using Veche.Cli.Client;
using Veche.Cli.Keys;
using Veche.Remote;
using Contenders = Veche.Client.Contenders;

namespace Veche.Cli.Locks;

/// <summary>What a lock's name stands for at one revision.</summary>
/// <param name="Revision">That revision.</param>
/// <param name="Queue">The contenders by the client's rule, the oldest first.</param>
/// <param name="OldestOther">Of the keys below the name that are no contenders.</param>
/// <param name="Named">The key with the name itself, if there is one; null when the user may not read it.</param>
internal sealed record LockQueue(long Revision, List<KeyValue> Queue, KeyValue? OldestOther, IList<KeyValue>? Named)
{
    /// <summary>The readers or permits that no exclusive contender is ahead of.</summary>
    public int Sharing => Queue.TakeWhile(static kv => kv.Value == Contenders.Shared.Raw).Count();

    public static async Task<LockQueue> ReadAsync(Connection connection, ByteString name, CancellationToken cancellationToken)
    {
        KeyRange below = KeyRange.Of(Server.Locks.QueueKeys.PrefixOf(name), null, prefix: true, fromKey: false);
        long revision = (await connection.HeaderAsync(below, cancellationToken).ConfigureAwait(false)).Revision;
        var state = new KeyState(revision, request => connection.RangeAsync(request, cancellationToken));
        var cursor = new KeyCursor(state, below);
        (List<KeyValue> queue, KeyValue? other) = ([], null);
        while (await cursor.PeekAsync().ConfigureAwait(false) is { } key && await cursor.TakeAsync(key).ConfigureAwait(false) is { } kv)
        {
            if (Contenders.NameOf(key, kv.Lease) == name)
            {
                queue.Add(kv);
            }
            else if (other is null || kv.CreateRevision < other.CreateRevision)
            {
                other = kv;
            }
        }

        return new LockQueue(revision, [.. queue.OrderBy(static kv => kv.CreateRevision)], other, await TryReadAsync(state, name).ConfigureAwait(false));
    }

    private static async Task<IList<KeyValue>?> TryReadAsync(KeyState state, ByteString key)
    {
        try
        {
            return key.IsEmpty ? [] : (await state.ReadAsync(new() { Key = key, Revision = state.Revision }).ConfigureAwait(false)).Kvs;
        }
        catch (CommandFailedException exception) when (exception.Code == ExitCode.NotAllowed)
        {
            return null;
        }
    }
}
