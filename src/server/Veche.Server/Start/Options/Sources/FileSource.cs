using System.Globalization;
using Veche.Server.Options.Settings;
using Veche.Yaml;
using YamlDotNet.Core;
using YamlDotNet.RepresentationModel;

namespace Veche.Server.Options.Sources;

/// <summary>Settings in a YAML file as etcd has it.</summary>
internal sealed class FileSource
{
    /// <summary>Sections that etcd has in its file, and what stands before the names in them on the command line.</summary>
    private static readonly Dictionary<string, string?> Sections = new(StringComparer.Ordinal)
    {
        ["client-transport-security"] = string.Empty,
        ["peer-transport-security"] = "peer-",
        ["socket-options"] = "socket-",
        ["discovery-config"] = "discovery-",
        ["discovery-config/client"] = "discovery-",
        ["discovery-config/client/secure"] = "discovery-",
        ["discovery-config/client/auth"] = "discovery-",
    };

    /// <summary>Names in sections that the command line has otherwise.</summary>
    private static readonly Dictionary<string, string> InSections = new(StringComparer.Ordinal)
    {
        ["client-transport-security/allowed-cn"] = "client-cert-allowed-cn",
        ["client-transport-security/allowed-hostname"] = "client-cert-allowed-hostname",
        ["client-transport-security/skip-client-san-verification"] = "peer-skip-client-san-verification",
        ["peer-transport-security/allowed-cn"] = "peer-cert-allowed-cn",
        ["peer-transport-security/allowed-hostname"] = "peer-cert-allowed-hostname",
        ["discovery-config/client/auth/username"] = "discovery-user",
    };

    private readonly string _path;
    private readonly SettingSource _source = new();
    private readonly List<string> _warnings;

    private FileSource(string path, List<string> warnings)
    {
        _path = path;
        _warnings = warnings;
    }

    /// <param name="path">The file.</param>
    /// <param name="warnings">Gets a line for each name that is unknown.</param>
    /// <exception cref="OptionException">It cannot be read, is not YAML, or has another shape.</exception>
    public static SettingSource Read(string path, List<string> warnings)
    {
        var file = new FileSource(path, warnings);
        if (file.Load() is { } root)
        {
            file.ReadSection(string.Empty, root);
        }

        return file._source;
    }

    private YamlMappingNode? Load()
    {
        string text = ConfigurationText.Read(_path);
        var yaml = new YamlStream();
        try
        {
            using var reader = new StringReader(text);
            yaml.Load(reader);
        }
        catch (YamlException exception)
        {
            string reason = exception.Message.Contains("duplicate key", StringComparison.OrdinalIgnoreCase)
                ? $"line {exception.Start.Line} repeats a key; keep one of the two"
                : InvisibleText.InvisibleTrouble(text, exception.End.Line + 1) ?? $"line {exception.Start.Line}: {exception.Message}";
            throw new OptionException($"the configuration file {_path} is not YAML, {reason}");
        }

        YamlNode? root = yaml.Documents.Count == 0 || IsNothing(yaml.Documents[0].RootNode) ? null : yaml.Documents[0].RootNode;
        return root is null or YamlMappingNode
            ? root as YamlMappingNode
            : throw new OptionException($"the configuration file {_path} should have lines of the form name: value");
    }

    private void ReadSection(string section, YamlMappingNode node)
    {
        foreach ((YamlNode key, YamlNode value) in node.Children)
        {
            string name = NameOf(key);
            string place = section.Length == 0 ? name : $"{section}/{name}";
            if (Sections.ContainsKey(place) && (value is YamlMappingNode || IsNothing(value)))
            {
                if (value is YamlMappingNode inner)
                {
                    ReadSection(place, inner);
                }
            }
            else if (Find(section, place, name) is { } setting)
            {
                ReadValue(setting, place, value);
            }
            else
            {
                string? nearest = SettingTable.Nearest(name);
                _warnings.Add($"'{place}' in {_path}, line {key.Start.Line}, is not a setting and is ignored"
                    + (nearest is null ? string.Empty : $"; did you mean {nearest}?"));
            }
        }
    }

    /// <summary>As in etcd, capitals do not matter.</summary>
    private static Setting? Find(string section, string place, string name) =>
        SettingTable.Find(InSections.GetValueOrDefault(place) ?? Sections.GetValueOrDefault(section) + name)
        ?? (name.Any(char.IsUpper) ? Find(section, place.ToLowerInvariant(), name.ToLowerInvariant()) : null);

    private void ReadValue(Setting setting, string place, YamlNode value)
    {
        string text = value switch
        {
            YamlScalarNode scalar => TextOf(setting, place, scalar),
            YamlSequenceNode list =>
                string.Join(setting.Accumulates ? ';' : ',', list.Children.Select(item => ItemOf(setting, place, item)).Where(static item => item.Length > 0)),
            _ => throw new OptionException($"'{place}' in {_path} should be one value, line {value.Start.Line}"),
        };
        if (text.Length > 0)
        {
            _source.Add(setting, text, $"'{place}' in {_path}");
        }
    }

    private string ItemOf(Setting setting, string place, YamlNode item) => item is YamlScalarNode scalar
        ? TextOf(setting, place, scalar)
        : throw new OptionException($"'{place}' in {_path} should be a list of values, line {item.Start.Line}");

    /// <summary>Empty for what was not given.</summary>
    private string TextOf(Setting setting, string place, YamlScalarNode scalar)
    {
        if (IsNothing(scalar))
        {
            return string.Empty;
        }

        string text = scalar.Value!;
        if (scalar.Style == ScalarStyle.Plain && InvisibleText.IsWithNoBreakSpace(text))
        {
            throw new OptionException($"the value of '{place}' in {_path}: {InvisibleText.HasNoBreakSpace(scalar.Start.Line)}");
        }

        if (setting.Form == SettingForm.Duration && long.TryParse(text, NumberStyles.None, CultureInfo.InvariantCulture, out long number))
        {
            // Go writes durations as nanoseconds, and so etcd reads them. A person who writes 720 means something else.
            return number == 0 || setting.IsIgnored || number >= MinPlausibleNanoseconds(setting)
                ? text + "ns"
                : throw new OptionException(
                    $"'{place}' in {_path}, line {scalar.Start.Line}, is {text} without a unit, which means nanoseconds; write {text}s, {text}m or {text}h");
        }

        return scalar.Style == ScalarStyle.Plain ? SettingSource.NotPasted(setting, text, $"'{place}' in {_path}") : text;
    }

    /// <summary>A retention that is too short deletes backups, and 30 days in milliseconds would be 2.6 seconds.</summary>
    private static long MinPlausibleNanoseconds(Setting setting) => setting.Name == "veche-archive-retention" ? 60_000_000_000 : 1_000_000;

    /// <summary>A blank, <c>null</c> and <c>~</c> are nothing; in quotes they are text.</summary>
    private static bool IsNothing(YamlNode node) =>
        node is YamlScalarNode scalar && (scalar.Style == ScalarStyle.Plain ? SettingSource.IsNothing(scalar.Value) : string.IsNullOrWhiteSpace(scalar.Value));

    private string NameOf(YamlNode key) => key is not YamlScalarNode { Value: { } name }
        ? throw new OptionException($"the configuration file {_path} has a name that is not text, line {key.Start.Line}")
        : InvisibleText.IsWithNoBreakSpace(name)
            ? throw new OptionException($"the configuration file {_path}: {InvisibleText.HasNoBreakSpace(key.Start.Line)}")
            : name;
}
