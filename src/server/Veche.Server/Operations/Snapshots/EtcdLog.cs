using System.Buffers.Binary;
using System.Globalization;
using System.Text.Json;
using Google.Protobuf;
using Veche.Raft;

namespace Veche.Server.Snapshots;

/// <summary>
/// etcd's write-ahead log, read for what it says about the directory that it is in: whose it is, and how far the database beside it has to be. What
/// clients wrote is not looked at.
/// </summary>
internal sealed class EtcdLog
{
    private const int FrameBytes = 8;
    private const int MetadataRecord = 1;
    private const int EntryRecord = 2;
    private const int ConfigurationEntry = 1;
    private const int AddsVoter = 0;

    private readonly Dictionary<MemberId, ClusterIdentity.Founder> _founders = [];

    private EtcdLog()
    {
    }

    public ulong ClusterId { get; private set; }

    public MemberId Self { get; private set; }

    public long LastIndex { get; private set; }

    /// <summary>False for a log that a restore has made and nobody has started with: it names the founders, and nothing else.</summary>
    public bool HasRun { get; private set; }

    /// <summary>Those that it names.</summary>
    public IReadOnlyList<ClusterIdentity.Founder> Founders => [.. _founders.Values.OrderBy(static founder => founder.Id)];

    public static string[] FilesIn(string directory) => [.. (Directory.Exists(directory) ? Directory.GetFiles(directory, "*.wal") : [])
        .Where(static path => Path.GetFileName(path) != Replica.Storage.DataFiles.LogGuardName)
        .Order(StringComparer.Ordinal)];

    /// <summary>Reads all files of a log.</summary>
    /// <exception cref="InvalidDataException">It is none, or damaged.</exception>
    /// <exception cref="IOException">It cannot be read, or etcd is using it.</exception>
    public static EtcdLog Read(string directory)
    {
        var log = new EtcdLog();
        try
        {
            foreach (string path in FilesIn(directory))
            {
                using FileStream file = File.OpenRead(path);
                log.ReadFile(file);
            }
        }
        catch (Exception exception) when (exception is EndOfStreamException or InvalidProtocolBufferException or JsonException or UriFormatException
            or KeyNotFoundException or InvalidOperationException or FormatException)
        {
            throw new InvalidDataException($"etcd's log in {directory} is damaged: {exception.Message}", exception);
        }

        return log.ClusterId == 0 || log.Self.IsNone ? throw new InvalidDataException($"there is no etcd log in {directory}") : log;
    }

    public static ClusterIdentity.Founder FounderOf(ReadOnlyMemory<byte> json)
    {
        using var member = JsonDocument.Parse(json);
        return FounderOf(member.RootElement);
    }

    private void ReadFile(FileStream file)
    {
        byte[] frame = new byte[FrameBytes];
        while (file.Position + FrameBytes <= file.Length)
        {
            file.ReadExactly(frame);

            // The lower seven bytes are the record's length; when the highest bit is set, the last byte says how many more fill it up to whole words.
            ulong field = BinaryPrimitives.ReadUInt64LittleEndian(frame);
            if (field == 0)
            {
                // Behind the last record there is room that is not used yet.
                return;
            }

            int padding = field >> 63 != 0 ? (int)(field >> 56) & 7 : 0;
            long length = (long)(field & 0xFF_FFFF_FFFF_FFFF);
            if (length > file.Length - file.Position)
            {
                throw new EndOfStreamException($"{file.Name} ends within a record");
            }

            byte[] record = new byte[length];
            file.ReadExactly(record);
            file.Position += padding;
            ReadRecord(record);
        }
    }

    private void ReadRecord(byte[] record)
    {
        Fields fields = Fields.Of(record, data: 3);
        if (fields[1] == MetadataRecord)
        {
            Fields metadata = Fields.Of(fields.Data, data: 0);
            Self = new MemberId(metadata[1]);
            ClusterId = metadata[2];
        }
        else if (fields[1] == EntryRecord)
        {
            ReadEntry(Fields.Of(fields.Data, data: 4));
        }
    }

    private void ReadEntry(Fields entry)
    {
        // An entry that is written again replaces those behind it.
        LastIndex = (long)entry[3];
        HasRun |= entry[1] != ConfigurationEntry || entry[2] != 1;
        if (entry[1] != ConfigurationEntry)
        {
            return;
        }

        Fields change = Fields.Of(entry.Data, data: 4);
        if (change[2] == AddsVoter && change.Data.Length > 0)
        {
            using var member = JsonDocument.Parse(change.Data);
            Add(member.RootElement);
        }
    }

    private void Add(JsonElement member)
    {
        ClusterIdentity.Founder founder = FounderOf(member);
        _founders[founder.Id] = founder;
    }

    /// <summary>A member as etcd writes it, in its log and in its database.</summary>
    public static ClusterIdentity.Founder FounderOf(JsonElement member)
    {
        var id = new MemberId(member.GetProperty("id").GetUInt64());
        string name = member.TryGetProperty("name", out JsonElement given) ? given.GetString() ?? string.Empty : string.Empty;
        return new ClusterIdentity.Founder(
            id,
            name.Length > 0 ? name : id.Value.ToString("x", CultureInfo.InvariantCulture),
            [.. member.GetProperty("peerURLs").EnumerateArray().Select(static url => Urls.Parse(url.GetString()!))]);
    }

    /// <summary>The numbers of a message, by field, and one field that is bytes.</summary>
    private sealed class Fields
    {
        private readonly Dictionary<int, ulong> _numbers = [];

        public ReadOnlyMemory<byte> Data { get; private set; }

        public ulong this[int field] => _numbers.GetValueOrDefault(field);

        public static Fields Of(ReadOnlyMemory<byte> message, int data)
        {
            var fields = new Fields();
            using var input = new CodedInputStream(message.ToArray());
            for (uint tag = input.ReadTag(); tag != 0; tag = input.ReadTag())
            {
                int field = WireFormat.GetTagFieldNumber(tag);
                if (WireFormat.GetTagWireType(tag) == WireFormat.WireType.Varint)
                {
                    fields._numbers[field] = input.ReadUInt64();
                }
                else if (field == data)
                {
                    fields.Data = input.ReadBytes().Memory;
                }
                else
                {
                    input.SkipLastField();
                }
            }

            return fields;
        }
    }
}
