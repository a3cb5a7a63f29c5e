using Veche.Replica.Storage;

namespace Veche.Store.Directories;

/// <summary>What a server does to its directory before it asks whose data that holds. <see cref="GenerationStart"/> and <see cref="StoreStart"/> follow.</summary>
internal static class DirectoryStart
{
    /// <param name="data">It need not exist.</param>
    /// <param name="etcd">In that directory.</param>
    /// <param name="mayJoin">Without data, the process gets that of a running cluster.</param>
    /// <param name="generations">Null without autopilot.</param>
    /// <param name="usesMemberFolder">Layout 2, and not layout 1.</param>
    /// <exception cref="IOException">The disk fails, or the member would start without data that it is meant to have.</exception>
    public static void Run(DataFiles data, IEtcdData etcd, bool mayJoin, GenerationFiles? generations, bool usesMemberFolder)
    {
        mayJoin |= generations is not null;
        data.RequireLog();
        data.FinishInterrupted();
        if (etcd.Exists)
        {
            TakeOverIfDue(data, etcd, mayJoin);
        }
        else if (!mayJoin && !data.HasOwnMember && data.Files.FileExists(data.Guard))
        {
            throw new IOException($"{data.MemberFolder} has only a part of a member's folder: `snap` and `wal` are no backup of Veche. "
                + "Put the whole folder back, or restore a snapshot. To start without data, delete the folder");
        }

        generations?.Complete();
        if (usesMemberFolder)
        {
            data.MoveIntoMember();
        }
        else
        {
            data.KeepLayout1();
        }

        data.MoveLogToWalDirectory();
    }

    private static void TakeOverIfDue(DataFiles data, IEtcdData etcd, bool mayJoin)
    {
        if (data.HasOwnMember)
        {
            etcd.CheckBesideOwnData();
            etcd.PutAside();
        }
        else if (!etcd.WasTakenOver)
        {
            etcd.TakeOver();
            etcd.PutAside();
        }
        else if (!mayJoin)
        {
            throw new IOException($"{data.EtcdDatabase} was taken over before and lacks all later writes, but Veche's own data is gone from {data.Root}. "
                + $"Put that back, or delete {data.TakeoverRecord} and {data.TakeoverMark} to start from etcd's old state again");
        }
    }
}
