namespace Veche.Log.Tests;

/// <summary>A file that is written for its owner alone, such as a key.</summary>
public sealed class OwnerOnlyFileTests : IDisposable
{
    private const UnixFileMode Owner = UnixFileMode.UserRead | UnixFileMode.UserWrite;

    private readonly string _directory = Directory.CreateTempSubdirectory("veche-log-").FullName;

    [Fact]
    public void It_does_not_take_the_mode_of_what_an_earlier_attempt_left()
    {
        Platform.NeedsUnix("file modes");
        if (!OperatingSystem.IsWindows())
        {
            string path = Path.Combine(_directory, "key");
            File.WriteAllText(path + ".tmp", "left behind");
            File.SetUnixFileMode(path + ".tmp", Owner | UnixFileMode.OtherRead);
            AtomicFile.Write(path, "secret"u8, ownerOnly: true);
            Assert.Equal((Owner, "secret"), (File.GetUnixFileMode(path), File.ReadAllText(path)));
        }
    }

    public void Dispose() => Directory.Delete(_directory, recursive: true);
}
