using Veche.Replica.Storage;
using Veche.Simulation.Disks;

namespace Veche.Simulation.Tests;

/// <summary>A member whose state stays beside <c>member/</c>, in layout 1.</summary>
public sealed class LayoutMarkTests
{
    [Theory]
    [InlineData(false)]
    [InlineData(true)]
    public void A_copy_of_its_member_folder_is_recognized_unless_that_has_etcds_data(bool hasEtcd)
    {
        IFileSystem files = new VirtualDisk().Files;
        var data = new DataFiles(files, "data");
        files.CreateDirectory("data/log");
        files.Write("data/identity.json", [1]);
        if (hasEtcd)
        {
            files.CreateDirectory("data/member/snap");
            files.Write("data/member/snap/db", [1]);
        }

        data.KeepLayout1();

        Assert.Equal((!hasEtcd, false), (files.FileExists(data.MarkerRecord), data.HasLostMarker));
        files.CreateDirectory("copy");
        files.Move("data/member", "copy/member");
        Assert.Equal((!hasEtcd, !hasEtcd), (new DataFiles(files, "copy").HasOnlyMarker, data.HasLostMarker));
    }
}
