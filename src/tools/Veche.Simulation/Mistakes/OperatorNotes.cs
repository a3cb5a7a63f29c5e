using Veche.Raft;
using Veche.Simulation.Disks;

namespace Veche.Simulation.Mistakes;

/// <summary>What the operator has done to a disk, for the judges. The notes are files outside the data directory, so a clone has them too.</summary>
internal static class OperatorNotes
{
    private const string Refusal = "may-refuse";
    private const string Members = "members-before-damage";

    public static bool ExplainRefusal(VirtualDisk disk) => disk.Exists(Refusal);

    public static void ExpectRefusal(VirtualDisk disk) => Write(disk, Refusal, null);

    public static Configuration? MembersBeforeDamage(VirtualDisk disk) => disk.Exists(Members) ? (Configuration?)disk.ContentOf(Members).Attachment : null;

    public static void Damaged(VirtualDisk disk, Configuration members)
    {
        ExpectRefusal(disk);
        Write(disk, Members, members);
    }

    public static void Write(VirtualDirectory directory, string name, object? content)
    {
        directory.Open(name).Dispose();
        directory.ContentOf(name).Attachment = content;
        directory.SyncDirectory();
    }
}
