using Veche.Replica;
using Veche.Simulation.Members;
using Veche.Store;

namespace Veche.Simulation.Sites;

/// <summary>A snapshot of a cluster, and the revision that a restore must bring back.</summary>
internal sealed record SiteBackup(MadeRevision Tip, byte[] Snapshot)
{
    public static SiteBackup Of(SiteCanon canon) => new(canon.Tip, ServerApplication.SnapshotOf(canon.Store));

    /// <summary>Replaces the cluster's data. Its members have stopped. The later writes are given up on purpose.</summary>
    public void Restore(Site site)
    {
        SiteCanon canon = site.Canon;
        foreach (MadeRevision made in canon.Tip.Lineage().Except(Tip.Lineage()))
        {
            made.IsRolledBack = true;
        }

        foreach (SiteMember member in site.Members)
        {
            member.Host.Plan = member.Host.Plan with { DurableState = true };
            member.Restore(Snapshot, site.Founders);
        }

        CopyState(site.Members[0], canon.Store);
        canon.Past.RemoveRange(1, canon.Past.Count - 1);
        canon.Past.Add((canon.State, canon.Tip = Tip));
        canon.DropsOnlyCopyAt.Clear();
        site.RestoredFrom = this;
    }

    private static void CopyState(SiteMember stopped, KeyValueStore target)
    {
        using var store = KeyValueStore.Open(new StoreHome(stopped.Host.Data.Store, stopped.Volume));
        using IStateImage image = store.Capture();
        using var content = new MemoryStream();
        image.WriteTo(content);
        content.Position = 0;
        target.Restore(content, image.Applied);
    }
}
