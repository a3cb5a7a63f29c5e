using System.Globalization;
using System.Runtime.CompilerServices;
using System.Text;
using Google.Protobuf;
using Grpc.Core;

namespace Veche.Client;

/// <summary>
/// The queue of a lock or an election, as etcd's clients keep it: each contender has the key NAME/LEASE, attached to that lease, and the oldest key goes
/// first. Other keys below the name, such as the contenders of a nested name, are not in the queue.
/// </summary>
internal static class Contenders
{
    /// <summary>The value of a reader or a semaphore holder. To other clients it is an ordinary holder, so they wait for it.</summary>
    public static readonly Bytes Shared = "veche:shared";

    public static Bytes KeyOf(string name, long lease) => $"{name}/{lease.ToString("x", CultureInfo.InvariantCulture)}";

    /// <summary>The keys below the name that start as a number does.</summary>
    public static KeyRange RangeOf(string name) => new(name + "/-", name + "/g");

    public static bool Includes(string name, Item item) => NameOf(item.Key.Raw, item.Lease) == ByteString.CopyFromUtf8(name);

    /// <summary>etcd's Go client writes the lease in hexadecimal, with a sign if it is negative. The Node.js client writes it in decimal.</summary>
    /// <returns>What a key contends for; null when it is no contender.</returns>
    public static ByteString? NameOf(ByteString key, long lease)
    {
        int slash = key.Span.LastIndexOf((byte)'/');
        if (lease == 0 || slash < 0)
        {
            return null;
        }

        string id = Encoding.Latin1.GetString(key.Span[(slash + 1)..]);
        bool isLease = id == lease.ToString("x", CultureInfo.InvariantCulture)
            || id == lease.ToString(CultureInfo.InvariantCulture)
            || (lease < 0 && id == string.Create(CultureInfo.InvariantCulture, $"-{-lease:x}"));
        return isLease ? ByteString.CopyFrom(key.Span[..slash]) : null;
    }

    /// <returns>The contenders at one revision, oldest first.</returns>
    public static async Task<(List<Item> Queue, long Revision)> ReadAsync(
        IVecheClient client, string name, CallSettings? settings, CancellationToken cancellationToken)
    {
        while (true)
        {
            (List<Item> queue, long revision) = ([], 0);
            try
            {
                await foreach (RangeResult page in client.EnumeratePagesAsync(RangeOf(name), settings: settings, cancellationToken: cancellationToken)
                    .ConfigureAwait(false))
                {
                    queue.AddRange(page.Items.Where(item => Includes(name, item)));
                    revision = page.Info.Revision;
                }

                return ([.. queue.OrderBy(static item => item.CreateRevision)], revision);
            }
            catch (VecheRefusedException exception) when (exception.Code == StatusCode.OutOfRange && revision > 0)
            {
                // Compacted between two pages: start over.
                continue;
            }
        }
    }

    /// <summary>Yields the first contender, or null for none, at the start and after each revision that changes it.</summary>
    public static async IAsyncEnumerable<Item?> ObserveFirstAsync(
        IVecheClient client, string name, [EnumeratorCancellation] CancellationToken cancellationToken)
    {
        (List<Item> queue, long revision) = await ReadAsync(client, name, CallSettings.Linearizable, cancellationToken).ConfigureAwait(false);
        Item? first = queue.FirstOrDefault();
        yield return first;

        var options = new WatchOptions { FromRevision = revision + 1, RereadWhenCompacted = true, RereadWhenInterrupted = true };
        await foreach (WatchBatch batch in client.WatchAsync(RangeOf(name), options, cancellationToken).ConfigureAwait(false))
        {
            IEnumerable<IEnumerable<Change>> steps = batch.IsReread ? [batch.Changes] : batch.Changes.GroupBy(static change => change.Item.ModRevision);
            foreach (IEnumerable<Change> step in steps)
            {
                HashSet<Bytes> changed = [.. step.Select(static change => change.Item.Key)];
                queue.RemoveAll(item => batch.IsReread || changed.Contains(item.Key));
                queue.AddRange(step.Where(change => !change.IsDeletion && Includes(name, change.Item)).Select(static change => change.Item));
                if (queue.MinBy(static item => item.CreateRevision) is var now && now != first)
                {
                    yield return first = now;
                }
            }
        }
    }
}
