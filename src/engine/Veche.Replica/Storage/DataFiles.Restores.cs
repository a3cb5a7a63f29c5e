// The build bans moves and deletions outside this type.
#pragma warning disable RS0030

namespace Veche.Replica.Storage;

/// <summary>A restore, a takeover and a recovery each build a member elsewhere, and move it into place.</summary>
internal sealed partial class DataFiles
{
    /// <summary>The complete new member of a recovery, which has happened once this exists.</summary>
    public DataFiles Recovered => new(files, In("recovery.done"));

    /// <summary>Exists from before the first file of a takeover until the last is in its place.</summary>
    private DataFiles UnfinishedTakeover => new(files, Find("taking-over-etcd"));

    /// <summary>It is missing, or has only what a new volume or an interrupted restore leaves.</summary>
    public bool MayRestore => ListIfExists(root).Select(NameOf).All(name => name is "lost+found" or RestoringSuffix or ReplayingSuffix || IsStandIn(name));

    /// <summary>The complete member of a restore into an existing directory.</summary>
    private DataFiles Restored => new(files, In("restore.done"));

    /// <summary>One rename decides whether a restore has happened, and a failure leaves no half of a copy on the disk.</summary>
    public T Restore<T>(Func<DataFiles, T> fill)
    {
        var unfinished = new DataFiles(files, ScratchOfRestore(RestoringSuffix));
        string target = files.DirectoryExists(root) ? Restored.Root : root;
        return WithScratch(files, unfinished.Root, () =>
        {
            T result = fill(unfinished);
            unfinished.WriteGuards();
            DeletePlaceholder();
            files.Move(unfinished.Root, target);
            PlaceRestored();
            return result;
        });
    }

    /// <summary>A server's first step: completes or drops what a crash has left of a restore or a takeover.</summary>
    /// <exception cref="IOException">A restore was meant to fill the directory.</exception>
    public void FinishInterrupted()
    {
        // A killed process may not have synced its last change. The next steps must not build on a name that a power cut can still undo.
        foreach (string directory in Volumes.Concat(new[] { MemberFolder, UsualLog }.Where(files.DirectoryExists)))
        {
            files.SyncDirectory(directory);
        }

        PlaceRestored();
        DeletePlaceholder();
        DropUnfinishedTakeover();
        if (Array.Find([In(RestoringSuffix), In(ReplayingSuffix)], files.DirectoryExists) is { } left && !HasData)
        {
            throw new IOException($"a restore into {root} has not finished. Restore again, or delete {left} to start without data");
        }
    }

    /// <summary>Makes a member beside etcd's files. It has happened once the identity is in place.</summary>
    /// <param name="fill">Builds the member.</param>
    /// <param name="record">Writes the <see cref="TakeoverRecord"/>.</param>
    public T TakeOver<T>(Func<DataFiles, T> fill, Action record)
    {
        DataFiles unfinished = UnfinishedTakeover;
        files.CreateDirectory(unfinished.Root);
        T result = fill(unfinished);
        files.Move(unfinished.Store, Store);
        files.Move(unfinished.UsualLog, UsualLog);
        record();
        files.Move(unfinished.Identity, Identity);
        files.Delete(unfinished.Root, recursive: true);
        return result;
    }

    public void CommitRecovery(DataFiles member) => files.Move(member.Root, Recovered.Root);

    /// <summary>The earlier data must be put aside, and the generation written.</summary>
    public void PlaceRecovered()
    {
        foreach (string path in Recovered.MemberPaths.Where(files.Exists))
        {
            files.Move(path, Find(NameOf(path)));
        }

        DeleteDurably(files, RecoveryScratch);
        DeleteDurably(files, Recovered.Root);
    }

    /// <summary>A directory that exists may be a mount point, or have a parent that this user cannot write.</summary>
    private string ScratchOfRestore(string suffix) => files.DirectoryExists(root) ? In(suffix) : root + suffix;

    private void PlaceRestored()
    {
        if (files.DirectoryExists(Restored.Root))
        {
            foreach (string path in files.List(Restored.Root))
            {
                files.Move(path, In(NameOf(path)));
            }

            DeleteDurably(files, Restored.Root);
        }
    }

    /// <summary>Deletes what a crash has left of a takeover, so that it can be done again.</summary>
    private void DropUnfinishedTakeover()
    {
        if (!files.DirectoryExists(UnfinishedTakeover.Root))
        {
            return;
        }

        if (!files.FileExists(Identity))
        {
            Array.ForEach([TakeoverRecord, Store, UsualLog], path => DeleteDurably(files, path));
        }

        files.Delete(UnfinishedTakeover.Root, recursive: true);
    }
}
