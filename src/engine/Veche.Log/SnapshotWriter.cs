using System.Buffers.Binary;

namespace Veche.Log;

/// <summary>A snapshot that is being written. Disposing it without <see cref="Commit"/> leaves nothing behind.</summary>
internal sealed class SnapshotWriter : IDisposable
{
    private readonly IDisk _disk;
    private readonly string _temporary;
    private readonly string _name;
    private readonly IDiskFile _file;
    private readonly BlockWriter _content;

    internal SnapshotWriter(IDisk disk, string temporary, string name, byte[] head)
    {
        _disk = disk;
        _temporary = temporary;
        _name = name;
        _file = disk.Open(temporary);
        _content = new BlockWriter(_file, head.Length);
        try
        {
            _file.Write(0, head);
        }
        catch
        {
            Dispose();
            throw;
        }
    }

    /// <summary>Takes the state, sequentially.</summary>
    public Stream Content => _content;

    /// <summary>Makes the snapshot durable, whole, and known under its name.</summary>
    /// <exception cref="IOException">It could not be written; there is no snapshot.</exception>
    public void Commit()
    {
        _content.Complete();
        _file.Sync();
        _disk.Rename(_temporary, _name);
        _disk.SyncDirectory();
    }

    /// <inheritdoc/>
    public void Dispose()
    {
        _content.Dispose();
        _file.Dispose();
        if (_disk.Exists(_temporary))
        {
            _disk.Delete(_temporary);
        }
    }

    private sealed class BlockWriter(IDiskFile file, long start) : BlockStream(SnapshotFormat.BlockBytes)
    {
        /// <summary>Synced all at once, a large snapshot would hold up the syncs of the log on the same disk, and with them every command.</summary>
        private const int MaxUnsyncedBytes = 8 << 20;

        private long _position = start;
        private long _syncedThrough;

        public void Complete()
        {
            EndContent();
            WriteBlock(new byte[HeaderLength]);
            byte[] total = new byte[8];
            BinaryPrimitives.WriteInt64LittleEndian(total, Length);
            file.Write(_position, total);
        }

        protected override void WriteBlock(Span<byte> block)
        {
            uint crc = Checksum.Add(Checksum.Begin, block[..4]);
            crc = Checksum.Finish(Checksum.Add(crc, block[HeaderLength..]));
            BinaryPrimitives.WriteUInt32LittleEndian(block[4..], crc);
            file.Write(_position, block);
            _position += block.Length;
            if (_position - _syncedThrough >= MaxUnsyncedBytes)
            {
                file.Sync();
                _syncedThrough = _position;
            }
        }
    }
}
