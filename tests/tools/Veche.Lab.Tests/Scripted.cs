using Veche.Lab.Scripts;
using Veche.Lab.Settings;
using Veche.Lab.Systems;

namespace Veche.Lab.Tests;

/// <summary>Experiments from short texts. Settings are separated by spaces, and the lines of a script by " / ".</summary>
internal static class Scripted
{
    public static SettingValues Settings(string system, string settings) => Catalogue.Find(system).With(settings
        .Split(' ', StringSplitOptions.RemoveEmptyEntries)
        .Select(static pair => pair.Split('='))
        .Select(static pair => new KeyValuePair<string, string>(pair[0], pair[1])));

    public static Experiment Experiment(string system, string settings, string script, int servers = 3) => new()
    {
        System = Catalogue.Find(system),
        Settings = Settings(system, settings),
        Script = ScriptReader.Read("mine", script.Replace(" / ", "\n", StringComparison.Ordinal), Catalogue.Find(system).ProcessNames(servers), servers),
        Seed = 1,
        Servers = servers,
    };

    public static ExperimentResult Run(string system, string settings, string script, int servers = 3) => Experiment(system, settings, script, servers).Run();

    /// <summary>What the script's requests were told, each without its reason.</summary>
    public static string Told(this ExperimentResult run) => string.Join(", ", run.Answers.Select(static answer => answer.Text.Split(" (")[0]));
}
