using Veche.Server.Options.Settings;

namespace Veche.Server.Options.Sources;

/// <summary>Settings on the command line: <c>--name=value</c>, <c>--name value</c>, <c>-name value</c>, and switches alone.</summary>
internal static class CommandLineSource
{
    /// <exception cref="OptionException">Something is no flag, unknown, or lacks its value.</exception>
    public static SettingSource Read(IReadOnlyList<string> arguments)
    {
        var source = new SettingSource();
        for (int i = 0; i < arguments.Count; i++)
        {
            string argument = arguments[i];
            if (!argument.StartsWith('-') || argument.TrimStart('-').Length == 0)
            {
                throw new OptionException(Typography.Problem(argument.Split('=')[0]) is { } problem
                    ? $"'{argument.Split('=')[0]}' is not a flag: {problem}"
                    : $"'{argument}' is not a flag; flags look like --name=value");
            }

            string body = argument.TrimStart('-');
            int equals = body.IndexOf('=', StringComparison.Ordinal);
            string name = equals < 0 ? body : body[..equals];
            Setting setting = SettingTable.Find(name) ?? throw Unknown(name);
            string value = equals >= 0 ? body[(equals + 1)..]
                : setting.IsSwitch ? "true"
                : i + 1 < arguments.Count ? arguments[++i]
                : throw new OptionException($"--{name} needs a value: {setting.Help}");
            source.Add(setting, SettingSource.NotPasted(setting, value, $"--{name}"), $"--{name}");
        }

        return source;
    }

    private static OptionException Unknown(string name) => new(SettingTable.Nearest(name) is { } nearest
        ? $"unknown setting --{name}; did you mean --{nearest}?"
        : $"unknown setting --{name}; 'veche serve --help' lists all settings");
}
