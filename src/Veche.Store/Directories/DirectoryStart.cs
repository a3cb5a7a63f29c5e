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
        data.FinishInterrupted();
        if (etcd.Exists)
        {
            TakeOverIfDue(data, etcd, mayJoin || generations is not null);
        }

        generations?.Complete();
        if (usesMemberFolder)
        {
            data.MoveIntoMember();
        }
        else
        {
            data.MoveOutOfMember();
        }
    }

    private static void TakeOverIfDue(DataFiles data, IEtcdData etcd, bool mayJoin)
    {
        if (data.HasOwnMember)
        {
            etcd.CheckBesideOwnData();
        }
        else if (!etcd.WasTakenOver)
        {
            etcd.TakeOver();
        }
        else if (!mayJoin)
        {
            throw new IOException($"{data.EtcdDatabase} was taken over before and lacks all later writes, but Veche's own data is gone from {data.Root}. "
                + $"Put that back, or delete {data.TakeoverRecord} to start from etcd's old state again");
        }
    }
}
