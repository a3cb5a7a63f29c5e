using System.Text.RegularExpressions;
using Veche.Lab.Configuration.Syntax;

namespace Veche.Lab.Configuration.Containers;

/// <summary>Splits a Compose file into its services.</summary>
internal static partial class ComposeFile
{
    /// <summary>Empty for other YAML.</summary>
    public static Document[] Services(string file, Entry[] entries)
    {
        // The first format of Compose has its services at the top.
        bool isFlat = !entries.Any(static entry => entry.Section.StartsWith("services.", StringComparison.Ordinal))
            && entries.Any(static entry => entry.Name == "image" && entry.Section.Length > 0 && !entry.Section.Contains('.', StringComparison.Ordinal))
            && (file.Contains("compose", StringComparison.OrdinalIgnoreCase)
                || entries.Any(static entry => entry.Section.EndsWith(".environment", StringComparison.Ordinal)));
        IEnumerable<IGrouping<string, (string Part, Entry Entry)>> services =
            from entry in entries
            let path = ServicePart().Match(isFlat ? $"services.{entry.Path}" : entry.Path)
            where path.Success
            group (path.Groups["part"].Value, entry) by path.Groups["service"].Value;
        return [.. services.Select(service => Read(file, service.Key, service.ToLookup(static part => part.Part, static part => part.Entry)))];
    }

    private static Document Read(string file, string name, ILookup<string, Entry> parts)
    {
        Entry[] command = [.. parts["entrypoint"], .. parts["command"]];
        Entry? image = parts["image"].FirstOrDefault();
        var service = new Service(image ?? parts.First().First(), name, image?.Value)
        {
            Command = Service.CommandOf(command),
            Replicas = Service.Count(parts["deploy.replicas"].Concat(parts["scale"]).FirstOrDefault()),
            IsJob = command.Length > 0 && OneOff().IsMatch(name),
            IsBuilt = parts["build"].Any(),
            HasVolume = !parts["volumes"].Any(static volume => volume is { Name: "type", Value: "tmpfs" })
                && !parts["tmpfs"].Any(path => !parts["volumes"].Any() || !ScratchPath().IsMatch(path.Value)),
            Mounts =
            [
                .. parts["env_file"].Where(static path => path.Name is not ("required" or "format"))
                    .Select(static path => new Mount(path, IsEnvironment: true)),
                .. parts["volumes"].Where(IsSettings).Select(static volume => new Mount(volume with { Value = volume.Value.Split(':')[0] })),
            ],
            Addresses =
            [
                name,
                .. parts["container_name"].Concat(parts["hostname"]).Select(static host => host.Value),
                .. parts["ports"].Select(port => port.Value.Split(':') is [.., var published, _] ? $"localhost:{published}" : name),
            ],
        };
        Entry[] settings =
        [
            .. parts["environment"].Select(Variable).SelectMany(PropertiesSyntax.WithFlags),
            .. Service.SettingsOf(command, $"services.{name}.command"),
            .. parts["healthcheck.test"].Select(static test => test with { Notation = Notation.Script }),
            .. parts["extends"].Concat(parts["configs"]).Take(1)
                .Select(static part => part.Unread("extends and configs are not read; give the files that the program gets")),
        ];
        return new Document(file, settings) { Service = service };
    }

    /// <summary>An item of a list is NAME=VALUE, or a name whose value the shell passes on.</summary>
    private static Entry Variable(Entry entry) => entry.Name.StartsWith('[') && entry.Value.Split('=', 2) is var pair
        ? entry with { Notation = Notation.Environment, Name = pair[0], Value = pair.Length == 2 ? pair[1] : $"${pair[0]}" }
        : entry;

    /// <summary>A bind mount that may have settings or a start script, as opposed to data.</summary>
    private static bool IsSettings(Entry volume) =>
        volume is { Name: "source" or ['[', ..], Value: ['.' or '/' or '~' or '$', ..] } && SettingsPath().IsMatch(volume.Value);

    [GeneratedRegex("""
        ^services\.(?<service>.+?)\.(?<part>image|build|environment|command|entrypoint|env_file|extends|volumes|configs|ports|container_name|hostname|scale
            |tmpfs|deploy\.replicas|healthcheck\.test)($|[.\[])
        """, RegexOptions.IgnorePatternWhitespace)]
    private static partial Regex ServicePart();

    [GeneratedRegex(@"\.(conf|cfg|properties|ya?ml|xml|sh|js|sql)(:|$)|/(conf(ig)?(\.d)?|users\.d|scripts?|docker-entrypoint-initdb\.d)/?(:|$)")]
    private static partial Regex SettingsPath();

    [GeneratedRegex("^(/var)?/(tmp|run)/?(:|$)")]
    private static partial Regex ScratchPath();

    [GeneratedRegex("init|setup|creat|seed|client|backup|migrat")]
    private static partial Regex OneOff();
}
