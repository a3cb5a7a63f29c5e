using System.Buffers.Binary;
using Veche.Log;
using Veche.Raft;
using Veche.Replica.Forks;
using Veche.Replica.Storage;

namespace Veche.Replica.Autopilot;

/// <summary>Autopilot's state on the disk, and the data of ids that the process has given up.</summary>
/// <remarks>The file: an <see cref="AutopilotState"/>, then its CRC-32C.</remarks>
/// <param name="data">The member's; null for one in memory.</param>
internal sealed class AutopilotFiles(DataFiles? data) : IAutopilotDirectory
{
    public Action<MemberId, string>? WasPutAside { get; set; }

    public bool IsAskedToLeave
    {
        get => data is not null && data.Files.FileExists(data.LeaveRequest);
        set
        {
            if (value)
            {
                data!.Files.Write(data.LeaveRequest, []);
            }
            else
            {
                data!.DeleteLeaveRequest();
            }
        }
    }

    /// <exception cref="IOException">It cannot be read, or is damaged.</exception>
    public AutopilotState? Load()
    {
        if (data?.Files.Read(data.Autopilot) is not { } bytes)
        {
            return null;
        }

        if (bytes.Length < sizeof(uint) || BinaryPrimitives.ReadUInt32LittleEndian(bytes.AsSpan(^4..)) != Checksum.Crc32C(bytes.AsSpan(..^4)))
        {
            throw new IOException(
                $"{data.Autopilot} is damaged. If the other members have a leader, move the data directory away and start again: they replace this process. "
                + "Otherwise it may hold the last copy: start it without autopilot.");
        }

        using var reader = new BinaryReader(new MemoryStream(bytes));
        return AutopilotState.Read(reader);
    }

    public void Save(AutopilotState state)
    {
        if (data is not null)
        {
            using var bytes = new MemoryStream();
            using var writer = new BinaryWriter(bytes);
            state.Write(writer);
            writer.Write(Checksum.Crc32C(bytes.ToArray()));
            data.Files.CreateDirectory(data.Home);
            data.Files.Write(data.Autopilot, bytes.ToArray());
        }
    }

    public void Sync()
    {
        if (data is not null && data.Files.FileExists(data.Autopilot))
        {
            data.Files.SyncDirectory(data.Home);
        }
    }

    public void PutAside(MemberId member) => Array.ForEach(data?.PutAside(member) ?? [], path => WasPutAside?.Invoke(member, path));

    public IReadOnlyList<DataCopy> ReadCopies()
    {
        data?.FinishDeletions();
        return [.. (data?.Copies ?? []).GroupBy(static path => Path.GetFileName(path))
            .Select(parts => new DataCopy(parts.First(), ReadLog(parts.First()), parts.Any(FillsVolume)))];
    }

    public bool Exists(DataCopy copy) => data!.Files.DirectoryExists(copy.Path);

    public void Delete(DataCopy copy) => data!.DeleteCopy(copy.Path);

    /// <summary>Whose data an embedded member's directory holds; null without a log.</summary>
    /// <param name="known">What autopilot last knew.</param>
    /// <param name="configured">From the settings, which may have no id.</param>
    /// <exception cref="IOException">Neither knows the log.</exception>
    public StoredMember? FindEmbedded(AutopilotState known, LogIdentity configured)
    {
        if (data is not { HasLog: true })
        {
            return null;
        }

        StoredMember stored = known.Phase == AutopilotPhase.Member ? new(known.Id, known.ClusterId) : new(configured.MemberId, configured.ClusterId);
        return stored.Id.IsNone
            ? throw new IOException($"{data.Root} holds a log that autopilot does not know. Keep the Id and Members that it was made with in the settings.")
            : stored;
    }

    /// <summary>A member that joins needs space for a snapshot, and for the state that it makes of it.</summary>
    private bool FillsVolume(string path) => data!.Files.FreeBytes(path) < 3 * data.Files.UsedBytes(path);

    private StoppedLog? ReadLog(string copy)
    {
        try
        {
            return data!.LogOfCopy(copy) is { } log ? data.Files.UseDisk(log, StoppedLog.Read) : null;
        }
        catch (IOException)
        {
            // Damaged or in use: it is kept, and reported as such a copy.
            return null;
        }
    }
}
