using System.Buffers.Binary;
using System.Security.Cryptography;
using Google.Protobuf;
using Veche.Api;
using Veche.Log;
using Veche.Replica.Forks;
using Veche.Store.Bolt;

namespace Veche.Store.Backups;

/// <summary>A backup file, Veche's or etcd's: a bbolt database, and behind it, when it came as a snapshot, the SHA-256 of it.</summary>
internal sealed class BackupFile
{
    private const int HashBytes = 32;

    /// <summary>A database has whole sectors, so what is over must be the hash. etcd tells it in the same way.</summary>
    private const int SectorBytes = 512;

    private BackupFile(Stream file, long length, bool hasHash)
    {
        Database = new BoltFileReader(file, length);
        DatabaseBytes = length;
        HasHash = hasHash;
    }

    /// <summary>Length of the database, without the hash.</summary>
    public long DatabaseBytes { get; }

    /// <summary>True when the file has a hash; it was right, unless it was not to be looked at.</summary>
    public bool HasHash { get; }

    internal BoltFileReader Database { get; }

    /// <summary>Which of its alarms an import leaves out.</summary>
    internal Predicate<AlarmMember> SkipsAlarm { get; set; } = static _ => false;

    /// <summary>Opens a backup, and checks it as a whole.</summary>
    /// <param name="file">Can be read and sought.</param>
    /// <param name="checkHash">False for files that were copied out of a data directory, or that nothing better is left of.</param>
    /// <exception cref="InvalidDataException">It is none, is damaged, or has no hash though it should.</exception>
    public static BackupFile Open(Stream file, bool checkHash)
    {
        bool hasHash = file.Length % SectorBytes == HashBytes;
        long length = hasHash ? file.Length - HashBytes : file.Length;
        if (checkHash)
        {
            if (!hasHash)
            {
                throw new InvalidDataException(
                    "the snapshot has no hash: it was cut short, or copied out of a data directory. For the latter, `veche restore` and `snapshot status` take --skip-hash-check");
            }

            CheckHash(file, length);
        }

        return new BackupFile(file, length, hasHash);
    }

    /// <summary>The index of the last entry of etcd's log that is in it; 0 when it does not say.</summary>
    /// <exception cref="InvalidDataException">It is damaged.</exception>
    public long ReadAppliedIndex()
    {
        long index = 0;
        Database.ForEach(EtcdBuckets.MetaBucket, (key, value) =>
            index = key.SequenceEqual(EtcdBuckets.ConsistentIndex) && value.Length == sizeof(long) ? BinaryPrimitives.ReadInt64BigEndian(value) : index);
        return index;
    }

    /// <summary>The history that a member of Veche has written it from; null when it does not say.</summary>
    /// <param name="revision">Its own. An etcd that was restored from such a file keeps the note, and may have written more since.</param>
    /// <exception cref="InvalidDataException">It is damaged.</exception>
    internal History? ReadHistory(long revision)
    {
        byte[] note = [];
        Database.ForEach(EtcdBuckets.MetaBucket, (key, value) => note = key.SequenceEqual(EtcdBuckets.History) ? value.ToArray() : note);
        return note.Length >= 2 * sizeof(long) && BinaryPrimitives.ReadInt64BigEndian(note) == revision && Lineage.TryRead(note.AsSpan(2 * sizeof(long))) is { } lineage
            ? new History(lineage, BinaryPrimitives.ReadInt64BigEndian(note.AsSpan(sizeof(long))))
            : null;
    }

    /// <summary>The members of the cluster that it is of, each as the JSON that etcd writes.</summary>
    /// <exception cref="InvalidDataException">It is damaged.</exception>
    public IReadOnlyList<ReadOnlyMemory<byte>> ReadMembers()
    {
        List<ReadOnlyMemory<byte>> members = [];
        Database.ForEach(EtcdBuckets.Members, (_, value) => members.Add(value.ToArray()));
        return members;
    }

    /// <summary>What etcd's tools say of a snapshot. Goes through all of it.</summary>
    /// <exception cref="InvalidDataException">It is damaged.</exception>
    public BackupSummary Summarize()
    {
        uint crc = Checksum.Begin;
        long revision = 0;
        long keys = 0;
        foreach (string bucket in Database.Buckets)
        {
            crc = Checksum.Add(crc, System.Text.Encoding.UTF8.GetBytes(bucket));
            Database.ForEach(bucket, (key, value) =>
            {
                crc = Checksum.Add(Checksum.Add(crc, key), value);
                keys++;
                if (bucket == EtcdBuckets.Keys)
                {
                    revision = BackupImport.ReadRevision(key, out _).Main;
                }
            });
        }

        return new BackupSummary(Checksum.Finish(crc), revision, keys, DatabaseBytes);
    }

    /// <summary>The revision that a restore without a bump starts at. A compaction may have removed that revision's deletion.</summary>
    /// <exception cref="InvalidDataException">It is damaged.</exception>
    internal long ReadRevision() => Math.Max(Math.Max(KeyValueStore.FirstRevision, Summarize().Revision), ReadCompactRevision());

    /// <summary>
    /// Equal for restores that give clients one state, and never 0. It leaves out what differs between members' files of that state: the members, the log
    /// index, how far a compaction has come, and the time left of leases.
    /// </summary>
    /// <exception cref="InvalidDataException">It is damaged.</exception>
    internal ulong ReadIdentity(long bumpRevision)
    {
        (long compacted, bumpRevision, long last) = (bumpRevision == 0 ? FindBumpOfEtcd() : null) ?? (ReadCompactRevision(), bumpRevision, long.MaxValue);
        using var hash = IncrementalHash.CreateHash(HashAlgorithmName.SHA256);
        hash.AppendData([.. BitConverter.GetBytes(compacted), .. BitConverter.GetBytes(bumpRevision)]);
        void Add(ReadOnlySpan<byte> key, ReadOnlySpan<byte> value)
        {
            hash.AppendData(key);
            hash.AppendData(value);
        }

        Database.ForEach(EtcdBuckets.Keys, (key, value) =>
        {
            long revision = BackupImport.ReadRevision(key, out bool isDeletion).Main;
            if (revision <= last && (revision > compacted || (revision == compacted && !isDeletion)))
            {
                Add(key, value);
            }
        });
        Database.ForEach(EtcdBuckets.Leases, (id, _) => hash.AppendData(id));
        Array.ForEach([EtcdBuckets.Auth, EtcdBuckets.AuthRoles, EtcdBuckets.AuthUsers], bucket => Database.ForEach(bucket, Add));
        return BinaryPrimitives.ReadUInt64LittleEndian(hash.GetHashAndReset()) | 1;
    }

    /// <summary>It is the result of <c>etcdutl snapshot restore --bump-revision</c>.</summary>
    internal bool IsBumpedByEtcd() => FindBumpOfEtcd() is not null;

    /// <summary>etcdutl bumps by an empty version, and schedules a compaction there. Returns what the snapshot had before; null without such a bump.</summary>
    private (long Compacted, long Bump, long Revision)? FindBumpOfEtcd()
    {
        long finished = ReadCompactRevision(withScheduled: false), scheduled = ReadCompactRevision();
        if (scheduled == finished)
        {
            return null;
        }

        (long before, long last, bool isEmpty) = (0, KeyValueStore.FirstRevision, false);
        Database.ForEach(EtcdBuckets.Keys, (key, value) => (before, last, isEmpty) = (last, BackupImport.ReadRevision(key, out _).Main, value.IsEmpty));
        before = Math.Max(before, finished);
        return isEmpty && last == scheduled ? (finished, last - before, before) : null;
    }

    private long ReadCompactRevision(bool withScheduled = true)
    {
        long revision = 0;
        Database.ForEach(EtcdBuckets.MetaBucket, (key, value) =>
        {
            if (key.SequenceEqual(EtcdBuckets.FinishedCompaction) || (withScheduled && key.SequenceEqual(EtcdBuckets.ScheduledCompaction)))
            {
                revision = Math.Max(revision, BackupImport.ReadRevision(value, out _).Main);
            }
        });
        return revision;
    }

    /// <exception cref="InvalidDataException">It is damaged.</exception>
    internal List<AlarmMember> ReadAlarms()
    {
        List<AlarmMember> alarms = [];
        try
        {
            Database.ForEach(EtcdBuckets.Alarm, (key, _) => alarms.Add(AlarmMember.Parser.ParseFrom(key)));
            return alarms;
        }
        catch (InvalidProtocolBufferException exception)
        {
            throw new InvalidDataException($"the snapshot is damaged: {exception.Message}", exception);
        }
    }

    private static void CheckHash(Stream file, long length)
    {
        using var hash = IncrementalHash.CreateHash(HashAlgorithmName.SHA256);
        byte[] buffer = new byte[64 << 10];
        file.Position = 0;
        for (long left = length; left > 0;)
        {
            int read = file.Read(buffer, 0, (int)Math.Min(left, buffer.Length));
            if (read == 0)
            {
                throw new InvalidDataException("the snapshot is damaged: it ends too early");
            }

            hash.AppendData(buffer, 0, read);
            left -= read;
        }

        byte[] expected = new byte[HashBytes];
        file.ReadExactly(expected);
        if (!hash.GetHashAndReset().AsSpan().SequenceEqual(expected))
        {
            throw new InvalidDataException("the snapshot is damaged: its hash is wrong");
        }
    }
}

/// <summary>A backup at a glance.</summary>
/// <param name="Hash">etcd's hash over everything in it.</param>
/// <param name="Revision">Of the last change in it.</param>
/// <param name="TotalKeys">Pairs in it, history and housekeeping too.</param>
/// <param name="TotalBytes">Length of the database.</param>
internal sealed record BackupSummary(uint Hash, long Revision, long TotalKeys, long TotalBytes);
