using Veche.Mutants;

if (args is ["host", string project])
{
    await TestHost.ServeAsync(project);
}

try
{
    return Stage.Run(Options.Parse(args));
}
catch (StageException error)
{
    Console.Error.WriteLine($"eng/mutants: {error.Message}");
    return 2;
}
