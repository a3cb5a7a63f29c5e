using Microsoft.Extensions.Logging;
using Veche.Cli.Logging;
using Veche.Server.Options;

namespace Veche.Cli.Tests.Logging;

/// <summary>Which form the log of a member has, and where it goes.</summary>
public sealed class ServerLoggingTests : IDisposable
{
    private readonly string _directory = Directory.CreateTempSubdirectory("veche-logging-").FullName;

    private string LogFile => Path.Combine(_directory, "member.log");

    [Theory]
    [InlineData("etcd", "", true)]
    [InlineData("etcd", "console", false)]
    [InlineData("veche", "", false)]
    [InlineData("veche", "json", true)]
    public void Whoever_starts_it_as_etcd_gets_etcds_form(string calledAs, string format, bool isJson)
    {
        using (var logging = ServerLogging.Open(Options(format), calledAs))
        {
            logging.Ended("the data directory is gone");
        }

        string line = Assert.Single(File.ReadAllLines(LogFile));
        Assert.Equal(isJson, line.StartsWith("{\"level\":\"fatal\",", StringComparison.Ordinal));
        Assert.Contains("the data directory is gone", line, StringComparison.Ordinal);
    }

    [Fact]
    public void A_file_is_continued_also_after_it_was_cut_short()
    {
        File.WriteAllText(LogFile, "from before\n");
        using var logging = ServerLogging.Open(Options("console"), "veche");
        logging.Ended("one");
        Assert.Equal(2, File.ReadAllLines(LogFile).Length);
        using (FileStream rotated = File.Open(LogFile, FileMode.Open, FileAccess.Write, FileShare.ReadWrite))
        {
            rotated.SetLength(0);
        }

        logging.Ended("two");
        Assert.EndsWith("two", Assert.Single(File.ReadAllLines(LogFile)), StringComparison.Ordinal);
    }

    [Fact]
    public void A_file_that_cannot_be_opened_is_told_before_anything_begins() =>
        Assert.Contains(
            "--log-outputs",
            Assert.Throws<OptionException>(() =>
                ServerLogging.Open(new ServerOptions { LogOutputs = [Path.Combine(_directory, "not", "there")] }, "etcd")).Message,
            StringComparison.Ordinal);

    [Fact]
    public void What_weighs_less_than_asked_for_is_left_out()
    {
        using (var logging = ServerLogging.Open(Options("json"), "etcd"))
        {
            Assert.False(logging.Factory.CreateLogger("veche").IsEnabled(LogLevel.Debug));
            Assert.True(logging.Factory.CreateLogger("veche").IsEnabled(LogLevel.Information));
        }
    }

    [Fact]
    [Trait("Category", "Slow")]
    public async Task Nothing_comes_before_the_first_line_on_a_terminal()
    {
        // A directory that cannot be there ends it with its first line.
        using var terminal = ChildProcess.Shell(
            "TERM=xterm script -qec \"dotnet '$0' serve --log-format=json --data-dir=/proc/none\" /dev/null </dev/null", ChildProcess.Program);
        Assert.StartsWith("{\"level\":", await ChildProcess.RestOfAsync(terminal.Output), StringComparison.Ordinal);
    }

    public void Dispose() => Directory.Delete(_directory, recursive: true);

    private ServerOptions Options(string format) => new() { LogFormat = format, LogOutputs = [LogFile] };
}
