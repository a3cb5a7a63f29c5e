using System.Globalization;
using System.Text;
using Veche.Hosting;
using Veche.Log;
using Veche.Raft;
using Veche.Replica.Autopilot;
using Veche.Server.Membership;
using Veche.Server.Options;
using Veche.Server.Snapshots;
using Veche.Server.Start;

namespace Veche.Server.Recovery;

/// <summary>Moves a data directory to a later generation. The earlier data becomes a kept copy, and a crash at any step is completed by the next start.</summary>
internal sealed class GenerationFiles(ServerOptions options, AutopilotFiles autopilot)
{
    private const string FileName = "generation";

    /// <summary>Holds only what a recovery derives from its source.</summary>
    public string Scratch => Path.Combine(options.DataDirectory, "recovery.part");

    public bool HasData => File.Exists(DataDirectory.IdentityIn(options.DataDirectory)) || DataDirectory.HasLog(options);

    /// <exception cref="InvalidDataException">Its file is damaged.</exception>
    public int Generation => Read(options.DataDirectory);

    /// <summary>The complete new member. The recovery has happened once this exists.</summary>
    private string Recovered => Path.Combine(options.DataDirectory, "recovery.done");

    /// <summary>Null also when it is damaged, which a recovery must get past.</summary>
    public ClusterIdentity? ReadIdentity()
    {
        try
        {
            return MemberIdentityFile.Read(options.DataDirectory);
        }
        catch (InvalidDataException)
        {
            return null;
        }
    }

    /// <summary>Leaves the process without data, unless it is in that generation already.</summary>
    public void Enter(int generation)
    {
        if (generation > Generation)
        {
            PutAside();
            Write(options.DataDirectory, generation);
        }
    }

    /// <param name="member">A restored data directory in <see cref="Scratch"/>.</param>
    /// <param name="generation">The one that it founds.</param>
    public void Commit(string member, int generation)
    {
        if (!HasData)
        {
            // A member that was removed in this generation may have left its state, or a part of its files.
            PutAside();
        }

        Write(member, generation);
        DurablePath.Move(member, Recovered);
    }

    /// <summary>Puts a committed recovery in place, if there is one.</summary>
    public void Complete()
    {
        if (!Directory.Exists(Recovered))
        {
            return;
        }

        Enter(Read(Recovered));
        foreach (string path in Directory.GetFileSystemEntries(Recovered).Where(static path => Path.GetFileName(path) != FileName))
        {
            DurablePath.Move(path, Path.Combine(options.DataDirectory, Path.GetFileName(path)));
        }

        DurablePath.Delete(Scratch);
        DurablePath.Delete(Recovered);
    }

    private static void Write(string directory, int generation) =>
        AtomicFile.Write(Path.Combine(directory, FileName), Encoding.ASCII.GetBytes(generation.ToString(CultureInfo.InvariantCulture) + "\n"));

    public static int Read(string directory)
    {
        string path = Path.Combine(directory, FileName);
        if (!File.Exists(path))
        {
            return 0;
        }

        return int.TryParse(File.ReadAllText(path), CultureInfo.InvariantCulture, out int generation) && generation is > 0 and <= Generations.Max
            ? generation
            : throw new InvalidDataException($"{path} is damaged. Write the number of this data's generation into it, or replace the member");
    }

    private void PutAside()
    {
        if (SnapshotSalvage.IsInUse(DataDirectory.LogOf(options)))
        {
            throw new IOException($"another member runs on {options.DataDirectory}. Stop it first");
        }

        MemberId id = LeavingId();
        autopilot.Save(new AutopilotState(id) { Phase = AutopilotPhase.Removed, KnowsCluster = true });
        autopilot.PutAside(id);

        // Autopilot would take the new data for that of the removed id.
        DurablePath.Delete(Path.Combine(options.DataDirectory, AutopilotFiles.FileName));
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
