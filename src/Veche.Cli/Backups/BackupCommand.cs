using System.CommandLine;
using System.Globalization;
using Veche.Cli.Client;
using Veche.Cli.Input;
using Veche.Hosting.Archiving;
using Veche.Remote;
using Veche.Server.Options;

namespace Veche.Cli.Backups;

/// <summary><c>veche backup</c>: what is in an archive, and whether it is worth anything.</summary>
internal static class BackupCommand
{
    private const string AcceptGaps = "--accept-gaps-before";

    public static Command Create() =>
        new("backup", "Verify the archives of servers and of embedded clusters; `veche restore --from` restores them.") { CreateVerify(), CreateSetOwner() };

    private static Command CreateSetOwner()
    {
        var location = new Argument<string>("archive") { Description = "The archive's location, as in --veche-archive or Replica:Archive." };
        var writer = new Argument<string>("writer") { Description = "The id that the cluster's log or `veche backup verify` names." };
        Option<string?> cluster = ArchiveOptions.ClusterId();
        var command = new Command("set-owner", "Assign an archive to a refused or moved cluster. Standbys and default restores then use its data.")
        {
            location, writer, cluster,
        };
        command.SetAction(async (parsed, cancellationToken) =>
        {
            try
            {
                using ArchiveReader archive = ArchiveReader.Open(parsed.GetRequiredValue(location), parsed.GetValue(cluster));
                string result = await archive.SetOwnerAsync(parsed.GetRequiredValue(writer), cancellationToken).ConfigureAwait(false);
                await parsed.InvocationConfiguration.Output.WriteLineAsync(result).ConfigureAwait(false);
                return ExitCode.Done;
            }
            catch (Exception exception) when (exception is IOException or InvalidDataException)
            {
                await parsed.InvocationConfiguration.Error.WriteLineAsync($"veche: {exception.Message}").ConfigureAwait(false);
                return ExitCode.Refused;
            }
        });
        return command;
    }

    private static Command CreateVerify()
    {
        var location = new Argument<string>("archive") { Description = "The archive's location, as in --veche-archive or Replica:Archive." };
        Option<string?> cluster = ArchiveOptions.ClusterId();
        Option<string[]> key = ArchiveOptions.KeyFile();
        var accepts = new Option<string?>(AcceptGaps) { Description = "Do not fail for gaps that had ended by this time, such as 2026-05-04T13:59:59Z." };
        var command = new Command("verify", "Restore an archive into temporary files, and compare the result with the hashes in its log.\n"
            + "Exit status: 0 intact, 1 damage, a gap or a possible clone, 3 nothing to verify.") { location, cluster, key, accepts, OutputOption.Format };
        command.SetAction(parsed =>
        {
            try
            {
                long acceptedMs = parsed.GetValue(accepts) is { } time ? Times.Read(time, AcceptGaps, parsed.InvocationConfiguration.Error) : long.MinValue;
                if (acceptedMs > DateTimeOffset.UtcNow.AddMinutes(1).ToUnixTimeMilliseconds())
                {
                    throw new OptionException($"{AcceptGaps} is in the future, and would hide new gaps. Give the time at which the last one ended");
                }

                using ArchiveReader archive = ArchiveReader.Open(parsed.GetRequiredValue(location), parsed.GetValue(cluster), parsed.GetValue(key) ?? []);
                using WorkDirectory? work = WorkDirectory.TryCreate(parsed.InvocationConfiguration.Error);
                ArchiveOptions.ShowProgress(archive, parsed.InvocationConfiguration.Error);
                ArchiveContent content = EmbeddedArchives.ContentOf(archive);
                ArchiveVerification verified = ArchiveVerification.Of(archive, () => EmbeddedArchives.CreateState(content, work?.Path));
                var output = new Output(parsed.InvocationConfiguration.Output, OutputOption.Of(parsed));
                return Judge(output, archive, content, verified, acceptedMs) ? ExitCode.Done : ExitCode.Refused;
            }
            catch (Exception exception) when (exception is IOException or InvalidDataException or OptionException)
            {
                parsed.InvocationConfiguration.Error.WriteLine($"veche: {exception.Message}");
                return exception is OptionException ? ExitCode.Usage : ExitCode.NothingToVerify;
            }
        });
        return command;
    }

    /// <summary>Prints the verdict, and returns whether the archive passes.</summary>
    private static bool Judge(Output output, ArchiveReader archive, ArchiveContent content, ArchiveVerification verified, long acceptedMs)
    {
        bool hasNewGap = verified.GapsEndMs > acceptedMs;
        bool isWhole = verified.Findings.Count == 0 && verified.Stretches.Count > 0 && !hasNewGap;
        IReadOnlyList<string> rivals = archive.DescribeRivals();
        if (output.Format == OutputFormat.Json)
        {
            output.WriteJson(
                new VerifiedArchiveShape(
                    isWhole, archive.ClusterId.ToString("x16", CultureInfo.InvariantCulture), verified.Stretches, verified.Gaps, verified.Findings, rivals,
                    IsReplayed: content != ArchiveContent.StateMachine),
                OutputJson.Lines.VerifiedArchiveShape);
            return isWhole;
        }

        output.WriteTable(
            ["from", "revision", "to", "revision", "states", "entries", "same hashes", "timeline"],
            verified.Stretches.Select(static stretch =>
                (string[])[
                    Time(stretch.From),
                    Number(stretch.FromRevision),
                    Time(stretch.To),
                    Number(stretch.ToRevision),
                    Number(stretch.States),
                    Number(stretch.Entries),
                    Number(stretch.Hashes),
                    stretch.Timeline]));
        foreach (string finding in verified.Findings)
        {
            output.WriteLine($"WRONG: {finding}");
        }

        foreach (string gap in verified.Gaps)
        {
            output.WriteLine($"GAP: no state can be restored {gap}");
        }

        if (hasNewGap)
        {
            output.WriteLine("A gap cannot be filled, and stays until the retention removes the timeline before it. "
                + $"Once you know its cause, verify with {AcceptGaps} {ArchiveReader.Text(verified.GapsEndMs!.Value)}");
        }

        foreach (string copy in verified.Copies)
        {
            output.WriteLine($"NOTE: the cluster was copying its source {copy}, and had no state to restore");
        }

        foreach (string rival in rivals)
        {
            output.WriteLine($"NOTE: {rival}");
        }

        foreach ((VerifiedStretch before, VerifiedStretch after) in verified.Stretches.Zip(verified.Stretches.Skip(1)))
        {
            if (after.FromRevision < before.ToRevision && after.Timeline == before.Timeline)
            {
                output.WriteLine($"NOTE: a new copy of the source took the cluster from revision {Number(before.ToRevision)} back to "
                    + $"{Number(after.FromRevision)}. Restore by time to choose between the revisions before and after it");
            }
            else if (after.FromRevision < before.ToRevision)
            {
                output.WriteLine($"NOTE: timeline {before.Timeline} reaches revision {Number(before.ToRevision)}, and the next begins at "
                    + $"{Number(after.FromRevision)}. `veche restore --timeline` chooses between them");
            }
        }

        if (isWhole)
        {
            string through = Time(verified.Stretches[^1].To);
            output.WriteLine((content == ArchiveContent.StateMachine
                    ? $"intact: every file was read, and no entry through {through} is missing. Whether the commands replay is unknown: "
                        + "only the application has their code. It can call ReplicaArchive.VerifyAsync"
                    : $"intact: every state in it, through {through}, was restored{Compared(verified.Stretches, content)}")
                + (verified.Gaps.Count > 0 ? ". It has the gaps that you accepted" : null)
                + (rivals.Count > 0 ? ". It may lack the live cluster's writes: see the note on a second cluster" : null));
        }

        return isWhole;
    }

    private static string Compared(IReadOnlyList<VerifiedStretch> timelines, ArchiveContent content)
    {
        int hashes = timelines.Sum(static timeline => timeline.Hashes);
        int without = timelines.Count(static timeline => timeline.Hashes == 0);
        (string evidence, string lack) = content == ArchiveContent.Store
            ? ("hashes that the members logged", "the archive has no hash of theirs to compare with (--state-hash-interval)")
            : ("later bases that the members wrote", "the archive has no later base to compare with");
        return without == 0 ? $", and matches {Number(hashes)} {evidence}"
            : $". Whether it is what the members had is unknown{(hashes > 0 ? " in the rows with 0 same hashes" : string.Empty)}: {lack}";
    }

    private static string Number(long number) => number.ToString(CultureInfo.InvariantCulture);

    private static string Time(DateTimeOffset time) => time.ToString("yyyy-MM-dd'T'HH:mm:ss.fff'Z'", CultureInfo.InvariantCulture);

    /// <summary>A verdict, as JSON.</summary>
    internal sealed record VerifiedArchiveShape(
        bool IsWhole, string Cluster, IReadOnlyList<VerifiedStretch> Stretches, IReadOnlyList<string> Gaps, IReadOnlyList<string> Findings,
        IReadOnlyList<string> Rivals, bool IsReplayed);
}
