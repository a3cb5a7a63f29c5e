using System.Buffers.Binary;
using Google.Protobuf;
using Veche.Api;
using Veche.Api.Replication;
using Veche.Store.Backups;
using Veche.Store.Bolt;
using Veche.Store.Leases;
using Veche.Store.Mvcc;
using static Veche.Api.Replication.StandbyCommand.Types;

namespace Veche.Store.Standby;

/// <summary>Turns a snapshot, etcd's or Veche's, into the commands that load it into a standby. It holds one command in memory at a time.</summary>
/// <param name="backup">The source's snapshot.</param>
/// <param name="maxBytes">A command ends with the record that exceeds this.</param>
internal sealed class StandbyCopy(BackupFile backup, int maxBytes)
{
    private long _records;
    private long _revision = KeyValueStore.FirstRevision;

    /// <summary>Bytes of the records that have been read.</summary>
    public long ReadBytes { get; private set; }

    /// <summary>The users and roles of a snapshot, with their password hashes.</summary>
    /// <exception cref="InvalidDataException">The snapshot is damaged.</exception>
    public static SourceUsers ReadUsers(BackupFile backup)
    {
        var users = new SourceUsers();
        BoltFileReader file = backup.Database;
        file.ForEach(EtcdBuckets.Auth, (key, value) =>
        {
            users.IsEnabled |= key.SequenceEqual(EtcdBuckets.AuthEnabled) && value is [1];
            if (key.SequenceEqual(EtcdBuckets.AuthRevision) && value.Length == sizeof(ulong))
            {
                users.Revision = BinaryPrimitives.ReadUInt64BigEndian(value);
            }
        });
        file.ForEach(EtcdBuckets.AuthUsers, (_, value) => users.Users.Add(Parse(User.Parser, value)));
        file.ForEach(EtcdBuckets.AuthRoles, (_, value) => users.Roles.Add(Parse(Role.Parser, value)));
        return users;
    }

    /// <summary>The leases, then the versions in the order of their revisions. Enumerate it once.</summary>
    /// <exception cref="InvalidDataException">The snapshot is damaged.</exception>
    public IEnumerable<Load> Loads()
    {
        var load = new Load();
        long full = maxBytes;
        IEnumerable<(bool IsLease, BoltFileReader.Element Element)> records = backup.Database.Read(EtcdBuckets.Leases).Select(static lease => (true, lease))
            .Concat(backup.Database.Read(EtcdBuckets.Keys).Select(static version => (false, version)));
        foreach ((bool isLease, BoltFileReader.Element element) in records)
        {
            Add(load, isLease, element);
            if (ReadBytes >= full)
            {
                yield return load;
                (load, full) = (new Load { Offset = _records }, ReadBytes + maxBytes);
            }
        }

        if (_records > load.Offset)
        {
            yield return load;
        }
    }

    /// <summary>The last command, once <see cref="Loads"/> has ended.</summary>
    /// <exception cref="InvalidDataException">The snapshot is damaged.</exception>
    public EndCopy End(IEnumerable<Epoch> history)
    {
        long compacted = 0;
        backup.Database.ForEach(EtcdBuckets.MetaBucket, (key, value) =>
        {
            if (key.SequenceEqual(EtcdBuckets.FinishedCompaction) || key.SequenceEqual(EtcdBuckets.ScheduledCompaction))
            {
                compacted = Math.Max(compacted, BackupImport.ReadRevision(value, out _).Main);
            }
        });
        return new EndCopy
        {
            Records = _records, Revision = Math.Max(_revision, compacted), CompactRevision = compacted, Users = ReadUsers(backup), History = { history },
        };
    }

    private void Add(Load load, bool isLease, BoltFileReader.Element element)
    {
        _records++;
        ReadBytes += element.Key.Length + element.Value.Length;
        if (isLease)
        {
            LeaseRecord lease = EtcdLease.Decode(element.Value.Span);
            load.Leases.Add(new SourceLease { Id = lease.Id, TtlSeconds = lease.TtlSeconds });
            return;
        }

        Revision at = BackupImport.ReadRevision(element.Key.Span, out bool isDeletion);
        _revision = Math.Max(_revision, at.Main);
        load.Versions.Add(
            new Load.Types.Version { Revision = at.Main, SubRevision = at.Sub, IsDeletion = isDeletion, Kv = Parse(KeyValue.Parser, element.Value.Span) });
    }

    private static T Parse<T>(MessageParser<T> parser, ReadOnlySpan<byte> bytes)
        where T : IMessage<T>
    {
        try
        {
            return parser.ParseFrom(bytes);
        }
        catch (InvalidProtocolBufferException exception)
        {
            throw new InvalidDataException($"the snapshot is damaged: {exception.Message}", exception);
        }
    }
}
