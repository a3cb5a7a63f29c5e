using Google.Protobuf;
using Grpc.Core;
using Veche.Server.Direct;

namespace Veche.Server.Locks;

/// <summary>
/// What one <c>Lock</c> or <c>Campaign</c> call knows of its key. A retry with the same lease has the same key, so the key's mod revision names the call that
/// owns it. A call is granted only while it owns the key, and gives up only a key that it owns and that no call can have been granted.
/// </summary>
/// <param name="name">Of the lock or election.</param>
/// <param name="lease">Holds the key, and gives it its name.</param>
internal sealed class Place(ByteString name, long lease)
{
    private static readonly object Note = new();

    public ByteString Name => name;

    public long Lease => lease;

    public ByteString Key { get; } = QueueKeys.KeyOf(name, lease);

    /// <summary>The member has granted the lease for this call, and renews it during the wait.</summary>
    public bool OwnsLease { get; init; }

    /// <summary>The key's create revision, which is its rank in the queue. 0 before the call has written the key.</summary>
    public long CreateRevision { get; set; }

    /// <summary>The revision of this call's last write of the key. 0 before the first.</summary>
    public long ModRevision { get; set; }

    /// <summary>No call was granted the key before that write: the write created it, or another contender was still ahead of it.</summary>
    public bool IsRemovable { get; set; }

    /// <summary>A write of this call has timed out, and may still take effect.</summary>
    public bool HasWriteInDoubt { get; set; }

    /// <summary>The place of a call; null before it has one. It outlives the call's retry after a change of users.</summary>
    public static Place? Of(ServerCallContext context) => (Place?)context.Noted(Note);

    public Place NoteIn(ServerCallContext context)
    {
        context.UserState[Note] = this;
        return this;
    }
}
