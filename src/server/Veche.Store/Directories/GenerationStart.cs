using Veche.Replica.Autopilot;

namespace Veche.Store.Directories;

/// <summary>Decides whether a server under autopilot starts, or waits for a recovery. Its host asks the seeds.</summary>
/// <param name="files">After <see cref="DirectoryStart"/>.</param>
/// <param name="token">Of the settings.</param>
/// <param name="setting">The generation of the settings. Without one, the process never waits.</param>
internal sealed class GenerationStart(GenerationFiles files, string token, int? setting)
{
    public Generations Generations { get; } = new(token, Math.Max(files.Generation, setting ?? 0));

    /// <summary>Data that fits is not enough, because a rollback of the settings may have lowered the generation.</summary>
    public bool AsksSeeds => setting is not null && files.Fits(Generations.Wanted);

    /// <summary>What autopilot runs with on data of a generation. Only a recovery founds a later one.</summary>
    public static AutopilotOptions OptionsOf(AutopilotOptions options, int generation) =>
        generation == 0 ? options : options with { Token = Generations.TokenOf(options.Token, generation), MayFound = false };

    /// <param name="survey">Of the seeds; null unless <see cref="AsksSeeds"/>.</param>
    public bool Waits(Survey? survey) => setting is not null && (survey is null || Generations.Latest(survey) > Generations.Wanted);

    /// <summary>Drops what an interrupted recovery has left.</summary>
    /// <returns>What the process tells its peers while it waits.</returns>
    public AutopilotReport BeginWait(AutopilotOptions options, Action<string> unreadable)
    {
        files.DeleteScratch();
        return files.ReadReport(options, Generations.Wanted, unreadable);
    }

    /// <summary>True when the process has become a spare of a recovered cluster.</summary>
    public bool TryJoin(AutopilotReport own, Survey survey)
    {
        if (!Generations.MayJoin(own.Recovery!, survey))
        {
            return false;
        }

        files.Enter(Generations.Latest(survey));
        return true;
    }
}
