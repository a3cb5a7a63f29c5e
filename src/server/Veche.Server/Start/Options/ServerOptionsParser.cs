using Veche.Server.Options.Binding;
using Veche.Server.Options.Settings;
using Veche.Server.Options.Sources;

namespace Veche.Server.Options;

/// <summary>
/// Settings from the command line, the environment (<c>VECHE_</c> or <c>ETCD_</c> before the name in capitals, with underscores) and a YAML file,
/// the earlier winning over the later.
/// </summary>
internal static class ServerOptionsParser
{
    /// <summary>What a person who asks for help sees.</summary>
    public static string Help => SettingsPage.Help;

    /// <summary>Puts the settings together.</summary>
    /// <param name="arguments">The command line.</param>
    /// <param name="environment">Looks up an environment variable.</param>
    /// <exception cref="OptionException">One is unknown or makes no sense.</exception>
    public static ServerOptions Parse(IReadOnlyList<string> arguments, Func<string, string?> environment) => Parse(arguments, environment, []);

    /// <summary>Puts the settings together, with a warning for each variable that looks like a setting and is none.</summary>
    /// <param name="arguments">The command line.</param>
    /// <param name="environment">All environment variables.</param>
    /// <exception cref="OptionException">One is unknown or makes no sense.</exception>
    public static ServerOptions Parse(IReadOnlyList<string> arguments, IReadOnlyDictionary<string, string> environment)
    {
        ArgumentNullException.ThrowIfNull(environment);
        return Parse(arguments, name => environment.GetValueOrDefault(name), EnvironmentSource.Unknown(environment.Keys) is { } warning ? [warning] : []);
    }

    private static ServerOptions Parse(IReadOnlyList<string> arguments, Func<string, string?> environment, List<string> warnings)
    {
        Dictionary<string, GivenValue> given = SettingSource.Merge(
            CommandLineSource.Read(arguments),
            EnvironmentSource.Read(EnvironmentSource.OwnPrefix, environment),
            EnvironmentSource.Read(EnvironmentSource.EtcdPrefix, environment));
        if (given.TryGetValue("config-file", out GivenValue file))
        {
            foreach ((string name, GivenValue value) in FileSource.Read(Paths.Expand(file.Value, file.Shown), warnings).Values)
            {
                given.TryAdd(name, value);
            }
        }

        ServerOptions options = new OptionsBinder(given, warnings).Bind();
        OptionsChecks.Run(options);
        return options;
    }
}
