using Microsoft.Win32.SafeHandles;
using Veche.Server.Http;

namespace Veche.Server.Tests.Http;

public sealed class OpenFilesTests
{
    /// <summary>Other tests open and close files meanwhile, so only a lower bound is known.</summary>
    [Fact]
    public void The_files_that_the_process_holds_are_counted()
    {
        Platform.NeedsLinux("counting open files");
        List<SafeFileHandle> held = [.. Enumerable.Range(0, 500).Select(static _ => File.OpenHandle("/proc/self/limits"))];
        double share = ProcessMetrics.OpenFilesShare();
        held.ForEach(static file => file.Dispose());
        Assert.InRange(share, held.Count / ProcessMetrics.LimitOf(File.ReadLines("/proc/self/limits"))!.Value, 1);
    }
}
