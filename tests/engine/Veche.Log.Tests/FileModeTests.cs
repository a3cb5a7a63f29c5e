using System.Runtime.Versioning;

namespace Veche.Log.Tests;

/// <summary>A member's data is closed to other users. Everything else has the mode that the operator chose.</summary>
[UnsupportedOSPlatform("windows")]
public sealed class FileModeTests : IDisposable
{
    private const UnixFileMode Owner = UnixFileMode.UserRead | UnixFileMode.UserWrite;
    private const UnixFileMode Group = Owner | UnixFileMode.GroupRead;
    private const UnixFileMode Everyone = Group | UnixFileMode.OtherRead;

    private readonly string _directory;

    public FileModeTests()
    {
        Platform.NeedsUnix("file modes");
        _directory = Directory.CreateTempSubdirectory("veche-log-").FullName;
    }

    public void Dispose() => Directory.Delete(_directory, recursive: true);

    [Fact]
    public void A_new_directory_and_its_files_are_private_and_its_parents_are_not()
    {
        using var disk = new RealDisk(PathOf("parent/log"));
        disk.Open("a").Dispose();
        Assert.Equal((Owner | UnixFileMode.UserExecute, Owner, Owner), (ModeOf("parent/log"), ModeOf("parent/log/a"), ModeOf("parent/log/lock")));
        Assert.Equal(Directory.CreateDirectory(PathOf("usual")).UnixFileMode, ModeOf("parent"));
    }

    [Theory]
    [InlineData("file", Everyone, Owner)]
    [InlineData("file", Group, Group)]
    [InlineData("link", Everyone, Everyone)]
    public void A_file_that_all_can_read_is_closed_to_them_unless_a_link_leads_to_it(string name, UnixFileMode before, UnixFileMode after)
    {
        File.WriteAllText(PathOf("file"), "a");
        File.SetUnixFileMode(PathOf("file"), before);
        Platform.Link(PathOf("link"), PathOf("file"));
        using var disk = new RealDisk(_directory);
        disk.Open(name).Dispose();
        Assert.Equal(after, ModeOf("file"));
    }

    [Fact]
    public void An_atomic_file_has_the_usual_mode_by_default()
    {
        File.WriteAllText(PathOf("usual"), "a");
        AtomicFile.Write(PathOf("atomic"), "a"u8);
        Assert.Equal(ModeOf("usual"), ModeOf("atomic"));
    }

    private string PathOf(string name) => Path.Combine(_directory, name);

    private UnixFileMode ModeOf(string name) => File.GetUnixFileMode(PathOf(name));
}
