using Veche.Embedding.EntityFrameworkCore.Tests.Programs;

/// <summary>Makes this test program one of the <see cref="PlainProcesses"/>. The runtime looks for this name, outside any namespace.</summary>
internal static class StartupHook
{
    public static void Initialize()
    {
        PlainProcesses.ServeAsync().GetAwaiter().GetResult();
        Environment.Exit(0);
    }
}
