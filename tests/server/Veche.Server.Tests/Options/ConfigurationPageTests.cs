using Veche.Server.Options.Settings;

namespace Veche.Server.Tests.Options;

/// <summary>docs/configuration.md says what the settings are.</summary>
public sealed class ConfigurationPageTests
{
    [Fact]
    public void The_tables_are_those_of_the_settings()
    {
        string? root = AppContext.BaseDirectory;
        while (!File.Exists(Path.Combine(root!, "Veche.slnx")))
        {
            root = Path.GetDirectoryName(root);
        }

        string page = File.ReadAllText(Path.Combine(root!, "docs", "configuration.md"));
        string right = SettingsPage.WithTables(page);
        if (page != right)
        {
            string written = Path.Combine(Path.GetTempPath(), "configuration.md");
            File.WriteAllText(written, right);
            Assert.Fail($"The tables of docs/configuration.md are not those of the settings. The page as it should be is in {written}.");
        }
    }
}
