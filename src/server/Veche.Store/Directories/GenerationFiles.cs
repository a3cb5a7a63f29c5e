using System.Globalization;
using System.Text;
using Veche.Log;
using Veche.Raft;
using Veche.Replica;
using Veche.Replica.Autopilot;
using Veche.Replica.Forks;
using Veche.Replica.Storage;

namespace Veche.Store.Directories;

/// <summary>Moves a data directory to a later generation. The earlier data becomes a kept copy, and a crash at any step is completed by the next start.</summary>
internal sealed class GenerationFiles(DataFiles data, AutopilotFiles autopilot)
{
    public string Scratch => data.RecoveryScratch;

    /// <exception cref="InvalidDataException">Its file is damaged.</exception>
    public int Generation => Read(data);

    /// <summary>Null also when it is damaged, which a recovery must get past.</summary>
    public StoredIdentity? ReadIdentity()
    {
        try
        {
            return StoredIdentity.Read(data);
        }
        catch (InvalidDataException)
        {
            return null;
        }
    }

    /// <summary>False while a process with that generation in its settings must wait for a recovery.</summary>
    public bool Fits(int wanted) => wanted == 0 || (Generation == wanted && data.HasData);

    /// <summary>To members that still run, it is a member that lags. So they do not remove it, and the recovery can be called off.</summary>
    /// <param name="options">With the token of generation 0.</param>
    /// <param name="wanted">The generation that the process waits for.</param>
    /// <param name="unreadable">Told why the log cannot be read.</param>
    public AutopilotReport ReadReport(AutopilotOptions options, int wanted, Action<string> unreadable)
    {
        AutopilotState state = ReadIdentity() is { } identity
            ? new AutopilotState(identity.Self) { Phase = AutopilotPhase.Member, ClusterId = identity.Cluster }
            : new AutopilotState(MemberId.None) { Phase = AutopilotPhase.Removed };
        StoppedLog? log = data.HasLog ? data.Files.UseDisk(data.Log, disk => ReadLog(disk, unreadable)) : null;
        string token = Generations.TokenOf(options.Token, wanted);
        return new AutopilotReport(state, token, options.Address, options.Size, new AutopilotStatus(AutopilotActivity.Working, "starting"))
        {
            IsLeaderless = true,
            Lineage = log?.Lineage ?? Lineage.Empty,
            Recovery = new RecoveryReport(Generation, data.HasData, log is null ? null : new LogPosition(log.LastIndex, log.Lineage.LastTerm)),
        };
    }

    public void DeleteScratch() => DataFiles.DeleteScratch(data.Files, Scratch);

    /// <summary>Leaves the process without data, unless it is in that generation already.</summary>
    public void Enter(int generation)
    {
        if (generation > Generation)
        {
            PutAside();
            Write(data, generation);
        }
    }

    /// <param name="member">A restored data directory in <see cref="Scratch"/>.</param>
    /// <param name="generation">The one that it founds.</param>
    public void Commit(DataFiles member, int generation)
    {
        if (!data.HasData)
        {
            // A member that was removed in this generation may have left its state, or a part of its files.
            PutAside();
        }

        Write(member, generation);
        data.CommitRecovery(member);
    }

    /// <summary>Puts a committed recovery in place, if there is one.</summary>
    public void Complete()
    {
        if (!data.Files.DirectoryExists(data.Recovered.Root))
        {
            return;
        }

        Enter(Read(data.Recovered));
        data.PlaceRecovered();
    }

    private static void Write(DataFiles directory, int generation)
    {
        directory.Files.CreateDirectory(directory.Home);
        directory.Files.Write(directory.Generation, Encoding.ASCII.GetBytes(generation.ToString(CultureInfo.InvariantCulture) + "\n"));
    }

    public static int Read(DataFiles directory)
    {
        string path = directory.Generation;
        if (directory.Files.ReadText(path) is not { } text)
        {
            return 0;
        }

        return int.TryParse(text, CultureInfo.InvariantCulture, out int generation) && generation is > 0 and <= Generations.Max
            ? generation
            : throw new InvalidDataException($"{path} is damaged. Write the number of this data's generation into it, or replace the member");
    }

    private static StoppedLog? ReadLog(IDisk disk, Action<string> unreadable)
    {
        try
        {
            return StoppedLog.Read(disk);
        }
        catch (IOException exception)
        {
            unreadable(exception.Message);
            return null;
        }
    }

    private void PutAside()
    {
        if (DataFiles.IsInUse(data.Files, data.Log))
        {
            throw new IOException($"another member runs on {data.Root}. Stop it first");
        }

        MemberId id = LeavingId();
        autopilot.Save(new AutopilotState(id) { Phase = AutopilotPhase.Removed, KnowsCluster = true });
        autopilot.PutAside(id);

        // Autopilot would take the new data for that of the removed id.
        data.DeleteAutopilotState();
    }

    /// <summary>After a crash the identity may be in the copy already, and the rest must follow it there.</summary>
    private MemberId LeavingId()
    {
        try
        {
            return ReadIdentity()?.Self ?? autopilot.Load()?.Id ?? MemberId.None;
        }
        catch (IOException)
        {
            return MemberId.None;
        }
    }
}
