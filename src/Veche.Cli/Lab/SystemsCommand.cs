using System.CommandLine;
using System.Text.Json;
using Veche.Lab.Settings;
using Veche.Lab.Systems;
using Veche.Remote;

namespace Veche.Cli.Lab;

/// <summary><c>veche lab systems</c>: what there is, with every setting.</summary>
internal static class SystemsCommand
{
    public static Command Create()
    {
        var name = new Argument<string?>("system") { HelpName = "system", Description = "Show only this system.", Arity = ArgumentArity.ZeroOrOne };
        name.CompletionSources.Add([.. Catalogue.All.Select(static system => system.Name)]);
        var json = new Option<bool>("--json") { Description = "Print JSON." };
        var command = new Command("systems", "List the systems of the laboratory, each setting with its official name, default and unit.") { name, json };
        command.Does((parsed, _) =>
        {
            IReadOnlyList<LabSystem> systems = parsed.GetValue(name) is { } one ? [Catalogue.Find(one)] : Catalogue.All;
            TextWriter output = parsed.InvocationConfiguration.Output;
            if (parsed.GetValue(json))
            {
                output.WriteLine(JsonSerializer.Serialize(systems.Select(ShapeOf).ToArray(), LabJson.Indented.SystemShapeArray));
                return ExitCode.Done;
            }

            foreach (LabSystem system in systems)
            {
                output.WriteLine($"{system.Name}: {system.Title}");
                output.WriteWrapped(system.Scope, "  ");
                output.WriteWrapped($"Processes of three servers: {string.Join(", ", system.ProcessNames(3))}", "  ");
                foreach (Setting setting in system.Settings)
                {
                    Write(output, setting);
                }

                output.WriteLine();
            }

            return ExitCode.Done;
        });
        return command;
    }

    private static void Write(TextWriter output, Setting setting)
    {
        string[] facts =
        [
            $"values: {setting.Values}",
            setting.OtherSpellings.Length > 0 ? $"also {setting.OtherSpellings}" : string.Empty,
            setting.Aliases.Count > 0 ? $"also named {string.Join(", ", setting.Aliases)}" : string.Empty,
            setting.IsPerRequest ? "may be set per request" : string.Empty,
        ];
        output.WriteLine();
        output.WriteWrapped($"{setting.Name} = {setting.Default} {setting.Unit}", "  ");
        output.WriteWrapped(string.Join("; ", facts.Where(static fact => fact.Length > 0)), "      ");
        output.WriteWrapped(setting.Meaning, "      ");
    }

    private static SystemShape ShapeOf(LabSystem system) => new(
        system.Name, system.Title, system.Scope, system.ProcessNames(3),
        [.. system.Settings.Select(static setting => new SettingShape(setting.Name, setting.Default, setting.Unit, setting.Values, setting.Meaning))],
        [.. system.Variations.Select(variation => new VariationShape(variation.Title, system.With(variation.Changes).Given))]);
}
