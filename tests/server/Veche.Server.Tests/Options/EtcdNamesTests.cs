using Veche.Server.Options;
using Veche.Server.Options.Settings;

namespace Veche.Server.Tests.Options;

/// <summary>Whatever etcd 3.4, 3.5 and 3.6 know is known here too. The names are in Names/, one a line.</summary>
public sealed class EtcdNamesTests
{
    private static readonly string[] Versions = ["3.4", "3.5", "3.6"];

    /// <summary>etcd has them in its file alone, under other names.</summary>
    private static readonly HashSet<string> OnlyInFiles =
        ["client-cert-allowed-cn", "discovery-max-recv-bytes", "discovery-max-request-bytes", "discovery-server-name", "grpc-additional-server-options"];

    public static TheoryData<string> EachVersion => [.. Versions];

    [Theory]
    [MemberData(nameof(EachVersion))]
    public void Every_flag_is_known(string version) => Assert.DoesNotContain(NamesOf(version, "flags"), static name => SettingTable.Find(name) is null);

    [Theory]
    [MemberData(nameof(EachVersion))]
    public void Every_name_in_a_file_is_known_and_may_be_blank(string version)
    {
        ServerOptions options = ConfigurationFile.Parse(Nested(NamesOf(version, "file")));
        Assert.Empty(options.Warnings);
        Assert.Empty(options.Ignored);
    }

    [Fact]
    public void The_table_says_since_when_etcd_has_a_setting()
    {
        Dictionary<string, string> first = [];
        foreach (string version in Versions)
        {
            foreach (string name in NamesOf(version, "flags"))
            {
                first.TryAdd(SettingTable.Find(name)!.Name, version);
            }
        }

        Assert.All(
            SettingTable.All.Where(static setting => !OnlyInFiles.Contains(setting.Name)),
            setting => Assert.Equal((setting.Name, first.GetValueOrDefault(setting.Name)), (setting.Name, setting.Since)));
    }

    private static string[] NamesOf(string version, string kind)
    {
        using Stream stream = typeof(EtcdNamesTests).Assembly.GetManifestResourceStream($"names/etcd-{version}-{kind}.txt")!;
        using var reader = new StreamReader(stream);
        return reader.ReadToEnd().Split('\n', StringSplitOptions.RemoveEmptyEntries);
    }

    /// <summary>Names such as section/name as lines under their sections.</summary>
    private static string Nested(IEnumerable<string> names, int depth = 0) => string.Concat(names
        .GroupBy(static name => name.Split('/')[0], static name => name.Split('/', 2).ElementAtOrDefault(1))
        .Select(group => $"{new string(' ', 2 * depth)}{group.Key}:\n{Nested(group.OfType<string>(), depth + 1)}"));
}
