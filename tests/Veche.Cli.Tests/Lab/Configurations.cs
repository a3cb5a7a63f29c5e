using System.Text;
using Veche.Lab.Configuration;

namespace Veche.Cli.Tests.Lab;

/// <summary>A directory of configuration files. A case is files with " | " between them, each as NAME&gt;TEXT.</summary>
internal sealed class Configurations : IDisposable
{
    private readonly DirectoryInfo _directory = Directory.CreateTempSubdirectory("veche-lab-");

    public string Root => _directory.FullName;

    public void Dispose() => _directory.Delete(recursive: true);

    /// <summary>A file whose name begins with a dash is there only to be included or mounted, and is not returned.</summary>
    public string[] Write(string files, Encoding? encoding = null)
    {
        string[][] parts = [.. files.Split(" | ").Select(static file => file.Split('>', 2))];
        foreach (string[] file in parts)
        {
            Directory.CreateDirectory(Path.GetDirectoryName(PathOf(file))!);
            File.WriteAllText(PathOf(file), file[1], encoding ?? Encoding.UTF8);
        }

        return [.. parts.Where(static file => file[0][0] != '-').Select(PathOf)];

        string PathOf(string[] file) => Path.Combine(Root, file[0]);
    }

    public Setup Read(string files, Encoding? encoding = null) => new SetupReader(null, Write(files, encoding), [], null).Read();
}
