using System.Buffers.Binary;
using Google.Protobuf;
using Veche.Api;
using Veche.Store.Auth;
using Veche.Store.Bolt;
using Veche.Store.Engine;
using Veche.Store.Leases;
using Veche.Store.Mvcc;

namespace Veche.Store.Backups;

/// <summary>Puts what a backup holds into an engine. Memory does not grow with the backup, but for its leases.</summary>
internal sealed class BackupImport(IKeyValueEngine engine)
{
    private readonly BulkLoader _loader = new(engine);
    private readonly HashSet<long> _leases = [];

    public long Revision { get; private set; } = KeyValueStore.FirstRevision;

    public long CompactRevision { get; private set; }

    public long ReclaimedRevision { get; private set; }

    /// <summary>True when the engine has a <see cref="ValueReference"/>.</summary>
    public bool HasReferences { get; private set; }

    /// <summary>A revision as the key of a version.</summary>
    /// <exception cref="InvalidDataException">It is none.</exception>
    public static Revision ReadRevision(ReadOnlySpan<byte> key, out bool tombstone)
    {
        if (key.Length is < Mvcc.Revision.Length or > Mvcc.Revision.Length + 1)
        {
            throw new InvalidDataException("the snapshot is damaged: a key of its history is no revision");
        }

        return Mvcc.Revision.Read(key, out tombstone);
    }

    /// <param name="backup">What to put there.</param>
    /// <param name="bumpRevision">How many revisions to go on after the last one, all of them compacted: those that clients have seen and the backup lacks then
    /// never come again. 0 for none.</param>
    public void Run(BackupFile backup, long bumpRevision)
    {
        BoltFileReader file = backup.Database;
        try
        {
            file.ForEach(EtcdBuckets.MetaBucket, ReadMeta);
            file.ForEach(EtcdBuckets.Leases, ReadLease);
            file.ForEach(EtcdBuckets.Keys, ReadVersion);
            ReadAlarms(backup);
            ReadAuth(file);
        }
        catch (InvalidProtocolBufferException exception)
        {
            throw new InvalidDataException($"the snapshot is damaged: {exception.Message}", exception);
        }

        Revision = Math.Max(Revision, CompactRevision);
        if (bumpRevision > 0)
        {
            // A version of the empty key, which no client can read or write: as etcd does it, so that hashes agree.
            byte[] last = new byte[Mvcc.Revision.Length];
            new Revision(Revision + bumpRevision, 0).Write(last, tombstone: false);
            ReadVersion(last, default);
            CompactRevision = Revision;
        }

        _loader.Commit();
        DeriveCurrent();
        _loader.Commit();
    }

    private void ReadMeta(ReadOnlySpan<byte> key, ReadOnlySpan<byte> value)
    {
        if (key.SequenceEqual(EtcdBuckets.FinishedCompaction))
        {
            ReclaimedRevision = ReadRevision(value, out _).Main;
            CompactRevision = Math.Max(CompactRevision, ReclaimedRevision);
        }
        else if (key.SequenceEqual(EtcdBuckets.ScheduledCompaction))
        {
            CompactRevision = Math.Max(CompactRevision, ReadRevision(value, out _).Main);
        }
    }

    private void ReadLease(ReadOnlySpan<byte> key, ReadOnlySpan<byte> value)
    {
        LeaseRecord lease = EtcdLease.Decode(value);
        _leases.Add(lease.Id);
        byte[] times = new byte[LeaseKeys.ValueLength];
        LeaseKeys.Encode(lease, times);
        Put(KeyLayout.WriteLease(new byte[KeyLayout.LeaseLength], lease.Id), times);
    }

    private void ReadVersion(ReadOnlySpan<byte> key, ReadOnlySpan<byte> value)
    {
        Revision revision = ReadRevision(key, out bool tombstone);
        KeyValue kv = KeyValue.Parser.ParseFrom(value);
        Span<byte> history = stackalloc byte[KeyLayout.MaxHistoryLength];
        Put(KeyLayout.WriteHistory(history, revision, tombstone), value);
        Span<byte> indexValue = stackalloc byte[KeyLayout.IndexValueLength];
        Put(
            KeyLayout.WriteIndex(new byte[KeyLayout.MaxIndexLength(kv.Key.Length)], kv.Key.Span, revision),
            KeyLayout.WriteIndexValue(indexValue, tombstone, value.Length));
        Revision = Math.Max(Revision, revision.Main);
    }

    private void ReadAlarms(BackupFile backup)
    {
        foreach (AlarmMember alarm in backup.ReadAlarms().Where(alarm => !backup.SkipsAlarm(alarm)))
        {
            Put(KeyValueStore.AlarmKey(alarm.Alarm, alarm.MemberID), default);
        }
    }

    private void ReadAuth(BoltFileReader file)
    {
        byte[]? enabled = null;
        ulong revision = 0;
        file.ForEach(EtcdBuckets.Auth, (key, value) =>
        {
            if (key.SequenceEqual(EtcdBuckets.AuthEnabled))
            {
                enabled = value.ToArray();
            }
            else if (key.SequenceEqual(EtcdBuckets.AuthRevision) && value.Length == 8)
            {
                revision = BinaryPrimitives.ReadUInt64BigEndian(value);
            }
        });
        if (revision != 0)
        {
            byte[] state = new byte[AuthKeys.StateLength];
            state[0] = enabled is [1] ? (byte)1 : (byte)0;
            BinaryPrimitives.WriteUInt64LittleEndian(state.AsSpan(1), revision);
            Put(AuthKeys.State, state);
        }

        file.ForEach(EtcdBuckets.AuthRoles, (key, value) => Put([KeyLayout.Auth, AuthKeys.RoleKind, .. key], value));
        file.ForEach(EtcdBuckets.AuthUsers, (key, value) => Put([KeyLayout.Auth, AuthKeys.UserKind, .. key], value));
    }

    /// <summary>The keys as they are now, with their leases: of each key's versions the last, when it is no tombstone.</summary>
    private void DeriveCurrent()
    {
        using IEngineView view = engine.OpenView();
        using IEngineIterator iterator = view.OpenIterator();
        byte[]? last = null;
        bool dead = false;
        for (iterator.Seek([KeyLayout.Index]); iterator.IsValid && iterator.Key[0] == KeyLayout.Index; iterator.Next())
        {
            if (last is not null && !KeyLayout.IsSameUserKey(last, iterator.Key))
            {
                PutCurrent(view, last, dead);
            }

            last = iterator.Key.ToArray();
            dead = iterator.Value[0] != 0;
        }

        if (last is not null)
        {
            PutCurrent(view, last, dead);
        }
    }

    private void PutCurrent(IEngineView view, byte[] index, bool dead)
    {
        if (dead)
        {
            return;
        }

        byte[] history = KeyLayout.WriteHistory(new byte[KeyLayout.MaxHistoryLength], KeyLayout.ReadIndexRevision(index), tombstone: false).ToArray();
        byte[] value = view.Get(history) ?? throw new InvalidDataException("the snapshot is damaged: a version is missing");
        KeyValue kv = KeyValue.Parser.ParseFrom(value);
        byte[]? reference = ValueReference.To(value, KeyLayout.ReadIndexRevision(index), ValueReference.MinValueBytes);
        HasReferences |= reference is not null;
        Put(KeyLayout.WriteCurrent(new byte[KeyLayout.CurrentLength(kv.Key.Length)], kv.Key.Span), reference ?? value);
        if (_leases.Contains(kv.Lease))
        {
            Put(KeyLayout.WriteAttachment(new byte[KeyLayout.AttachmentLength(kv.Key.Length)], kv.Lease, kv.Key.Span), default);
        }
    }

    private void Put(ReadOnlySpan<byte> key, ReadOnlySpan<byte> value) => _loader.Put(key, value);
}
