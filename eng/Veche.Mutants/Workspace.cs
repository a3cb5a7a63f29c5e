using System.Diagnostics;
using System.Globalization;
using System.Text;
using System.Text.RegularExpressions;

namespace Veche.Mutants;

/// <summary>A copy of the checkout with the mutants in it. Only files that differ are written, so its build is incremental.</summary>
internal sealed partial class Workspace(string directory, string[] testProjects)
{
    public string Root { get; } = Path.Combine(directory, "copy");

    /// <summary>For the files of tests. A test that is killed leaves them behind.</summary>
    public string Temporary { get; } = Path.Combine(directory, "tmp");

    /// <summary>Of the product as it was built, with the mutants.</summary>
    public string Fingerprint { get; private set; } = "";

    public static string[] Git(params string[] arguments) => Run(".", "git", arguments) is (0, var output)
        ? output.Split('\0', StringSplitOptions.RemoveEmptyEntries)
        : throw new StageException($"'git {string.Join(' ', arguments)}' failed");

    public static string[] CheckoutFiles() =>
        [.. Git("ls-files", "-z", "--cached", "--others", "--exclude-standard").Where(File.Exists).Distinct().Order(StringComparer.Ordinal)];

    /// <summary>Relative to the checkout, and to its copy.</summary>
    public static string FolderOf(string testProject) => Directory.GetDirectories("tests").Append("tests").Select(group => $"{group}/{testProject}").First(Directory.Exists);

    public string OutputOf(string testProject) => Path.Combine(Root, FolderOf(testProject), "bin", "Release", "net10.0");

    /// <summary>Returns the mutants that are in the build. The compiler names only a line, so all mutants of a member with an error are left out.</summary>
    public List<Mutant> Build(IEnumerable<Mutant> sample)
    {
        string rejectedFile = Path.Combine(directory, "rejected.txt");
        HashSet<string> rejected = File.Exists(rejectedFile) ? [.. File.ReadLines(rejectedFile)] : [];
        List<Mutant> mutants = [.. sample];
        while (true)
        {
            mutants.RemoveAll(mutant => rejected.Contains(mutant.Id));
            Copy(mutants);
            Console.WriteLine($"building with {mutants.Count} mutants");
            (int status, string output) = Run(Root, "dotnet", "build", "Mutants.slnx", "-c", "Release", "-v", "quiet", "-nologo",
                // The projects that the solution does not list would be built as Debug.
                "-p:ShouldUnsetParentConfigurationAndPlatform=false",
                "-p:TreatWarningsAsErrors=false", "-p:EnforceCodeStyleInBuild=false", "-p:RunAnalyzers=false", "-p:GenerateDocumentationFile=false");
            if (status == 0)
            {
                File.WriteAllLines(rejectedFile, rejected);
                string host = typeof(TestHost).Assembly.Location;
                Array.ForEach(testProjects, project => File.Copy(host, Path.Combine(OutputOf(project), Path.GetFileName(host)), overwrite: true));
                return mutants;
            }

            MatchCollection errors = CompilerError().Matches(output);
            string[] causes = [.. mutants.Where(mutant => errors.Any(error => IsIn(error, mutant))).Select(static mutant => mutant.Id)];
            if (causes.Length == 0)
            {
                IEnumerable<string> lines = output.Split('\n').Where(static line => !line.Contains(": warning ")).Distinct();
                throw new StageException($"the build fails:\n{string.Join('\n', lines)}");
            }

            Console.WriteLine(string.Join('\n', errors.Select(static error => $"  {error.Value}").Distinct()));
            rejected.UnionWith(causes);
        }
    }

    private static bool IsIn(Match error, Mutant mutant)
    {
        int line = int.Parse(error.Groups["line"].Value, CultureInfo.InvariantCulture) - 1;
        return error.Groups["file"].Value == mutant.File && line >= mutant.Member.Start.Line && line <= mutant.Member.End.Line;
    }

    private static (int Status, string Output) Run(string directory, string program, params string[] arguments)
    {
        using Process process = Process.Start(new ProcessStartInfo(program, arguments) { WorkingDirectory = directory, RedirectStandardOutput = true })!;
        string output = process.StandardOutput.ReadToEnd();
        process.WaitForExit();
        return (process.ExitCode, output);
    }

    private void Copy(List<Mutant> mutants)
    {
        string listFile = Path.Combine(directory, "files.txt");
        string[] files = CheckoutFiles();
        foreach (string gone in File.Exists(listFile) ? File.ReadAllLines(listFile).Except(files) : [])
        {
            File.Delete(Path.Combine(Root, gone));
        }

        File.WriteAllLines(listFile, files);
        ILookup<string, Mutant> byFile = mutants.ToLookup(static mutant => mutant.File);
        List<string> digests = [];
        foreach (string file in files)
        {
            byte[] content = byFile.Contains(file)
                ? Encoding.UTF8.GetBytes(Switch.Insert(File.ReadAllText(file), byFile[file]))
                : File.ReadAllBytes(file);
            string copy = Path.Combine(Root, file);
            if (!File.Exists(copy) || !content.AsSpan().SequenceEqual(File.ReadAllBytes(copy)))
            {
                // The copy brings the file's permissions.
                Directory.CreateDirectory(Path.GetDirectoryName(copy)!);
                File.Copy(file, copy, overwrite: true);
                File.WriteAllBytes(copy, content);
            }

            if (file.StartsWith("src/", StringComparison.Ordinal))
            {
                digests.Add(Digest.Of(Convert.ToBase64String(content)));
            }
        }

        Fingerprint = Digest.Of(string.Concat(digests));
        IEnumerable<string> projects = testProjects.Select(static project => $"""<Project Path="{FolderOf(project)}/{project}.csproj" />""");
        File.WriteAllText(Path.Combine(Root, "Mutants.slnx"), $"<Solution>{string.Concat(projects)}</Solution>");
    }

    [GeneratedRegex(@"(?<file>src/(\w+/)?(Veche|Shared)[^(\n]*\.cs)\((?<line>\d+),\d+\): error [^[\n]*")]
    private static partial Regex CompilerError();
}
