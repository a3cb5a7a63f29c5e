namespace Veche.Tests;

/// <summary>The clone that this was built from, for tests of its pages.</summary>
internal static class Repository
{
    public static string Root { get; } = Find(AppContext.BaseDirectory);

    private static string Find(string directory) => File.Exists(Path.Combine(directory, "Veche.slnx")) ? directory : Find(Path.GetDirectoryName(directory)!);
}
