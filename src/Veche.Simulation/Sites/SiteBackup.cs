using Veche.Raft;
using Veche.Replica;
using Veche.Store.Images;
using Veche.Store.Mvcc;

namespace Veche.Simulation.Sites;

/// <summary>A cluster's state as a snapshot has it: without its role, its epochs and its standbys.</summary>
internal sealed record SiteBackup(LogPosition Position, byte[] Image)
{
    public static SiteBackup Of(SiteCanon canon)
    {
        using MemoryStream whole = new(), kept = new();
        using IStateImage image = canon.Store.Capture();
        image.WriteTo(whole);
        whole.Position = ImageFormat.Magic.Length;
        using var reader = new BinaryReader(whole);
        var writer = new PairWriter(kept);
        while ((reader.ReadInt32(), reader.ReadInt32()) is ( > 0 and int keyLength, int valueLength))
        {
            (byte[] key, byte[] value) = (reader.ReadBytes(keyLength), reader.ReadBytes(valueLength));
            if (key[0] != KeyLayout.Standby)
            {
                writer.Write(key, value);
            }
        }

        writer.End();
        return new SiteBackup(image.Applied, kept.ToArray());
    }

    /// <summary>Replaces the cluster's data. Its members have stopped. The later writes are given up on purpose.</summary>
    public void Restore(Site site)
    {
        SiteCanon canon = site.Canon;
        MadeRevision tip = canon.Past[(int)Position.Index].Tip;
        foreach (MadeRevision made in canon.Tip.Lineage().Except(tip.Lineage()))
        {
            made.IsRolledBack = true;
        }

        canon.Store.Restore(new MemoryStream(Image), Position);
        canon.Past.RemoveRange((int)Position.Index, canon.Past.Count - (int)Position.Index);
        canon.DropsOnlyCopyAt.RemoveWhere(index => index > Position.Index);
        canon.Past.Add((canon.State, canon.Tip = tip));
        site.RestoredFrom = this;
        foreach (SiteMember member in site.Members)
        {
            member.Host.Restore(new SnapshotPoint(Position, site.Founders), Image);
        }
    }
}
