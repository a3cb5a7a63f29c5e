using System.Text.RegularExpressions;

namespace Veche.Lab.Configuration.Syntax;

/// <summary>Splits a Compose file into its services.</summary>
internal static partial class ComposeFile
{
    /// <summary>Empty for other YAML.</summary>
    public static Document[] Services(string file, Entry[] entries)
    {
        // The first format of Compose has its services at the top.
        bool isFlat = !entries.Any(static entry => entry.Section.StartsWith("services.", StringComparison.Ordinal))
            && entries.Any(static entry => entry.Section.EndsWith(".environment", StringComparison.Ordinal))
            && entries.Any(static entry => entry.Name == "image");
        IGrouping<string, (string Part, Entry Entry)>[] services =
        [
            .. from entry in entries
               let path = ServicePart().Match(isFlat ? $"services.{entry.Path}" : entry.Path)
               where path.Success
               group (path.Groups["part"].Value, entry) by path.Groups["service"].Value,
        ];
        return [.. services.Select(service => new Document(file, [.. Settings(service.Key, service)]) { IsService = true })];
    }

    private static IEnumerable<Entry> Settings(string service, IEnumerable<(string Part, Entry Entry)> parts) =>
        parts.GroupBy(static part => part.Part, static part => part.Entry).SelectMany(part => part.Key switch
        {
            "environment" => part.Select(Variable),
            "command" or "entrypoint" => PropertiesSyntax.Flags(
                part.First() with { Section = $"{service}.{part.Key}", Value = string.Join(' ', part.Select(static word => word.Value)) }),
            "env_file" or "extends" => [Unread(part.First(), $"{part.Key} is not read; check the output of 'docker compose config'")],
            "volumes" or "configs" => part.Where(static mount => MountedSettings().IsMatch(mount.Value))
                .Select(static mount => Unread(mount, "a mounted configuration is not read; check that file instead")),
            _ => part,
        });

    /// <summary>An item of a list is NAME=VALUE, or a name whose value the shell passes on.</summary>
    private static Entry Variable(Entry entry) => entry.Name.StartsWith('[') && entry.Value.Split('=', 2) is var pair
        ? entry with { Notation = Notation.Environment, Name = pair[0], Value = pair.Length == 2 ? pair[1] : $"${pair[0]}" }
        : entry;

    private static Entry Unread(Entry entry, string why) => entry with { Notation = Notation.Unread, Name = why };

    [GeneratedRegex(@"^(?<service>services\..+?)\.(?<part>image|environment|command|entrypoint|env_file|extends|volumes|configs)($|[.\[])")]
    private static partial Regex ServicePart();

    [GeneratedRegex(@"(server|kafka)\.properties|/mnt/shared/config|kafka/config/?(:|$)|(etcd|veche)(\.conf)?\.ya?ml")]
    private static partial Regex MountedSettings();
}
