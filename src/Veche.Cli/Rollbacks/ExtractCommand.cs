using System.CommandLine;
using System.Text;
using Google.Protobuf;
using Veche.Api;
using Veche.Api.Members;
using Veche.Cli.Client;
using Veche.Remote;
using Veche.Server.Membership;
using Veche.Server.Semantics;
using Veche.Server.Snapshots;
using Veche.Store;

namespace Veche.Cli.Rollbacks;

/// <summary><c>veche rollback extract</c>: makes a rollback file of a kept copy.</summary>
internal static class ExtractCommand
{
    private const int KeysBetweenReports = 10_000;

    private static readonly Argument<string> Copy = new("copy") { Description = "A removed-ID directory, or the data directory of a stopped member." };
    private static readonly Argument<string> Target = new("file") { Description = "The new rollback file. Its volume needs space for the copy's store." };
    private static readonly Option<string?> Log = new("--wal-dir") { Description = "The copy's log, if the member ran with --wal-dir." };

    private static readonly Option<long?> Fork = new("--fork-revision")
    {
        Description = "The last revision that both sides have, such as that of a restored snapshot. Default: what their logs show, if they do.",
    };

    public static Command Create() =>
        new Command("extract", "Compare a kept copy with the cluster, and save the writes that the cluster lacks as a rollback file.") { Copy, Target, Log, Fork }
            .Does(RunAsync);

    private static async Task<int> RunAsync(ClientContext context, CancellationToken cancellationToken)
    {
        string path = context.Parsed.GetRequiredValue(Target);
        if (Path.Exists(path))
        {
            throw new CommandFailedException(ExitCode.Refused, $"{path} exists. Name a new file");
        }

        string scratch = $"{path}.{Path.GetRandomFileName()}";
        List<string> problems = [];
        try
        {
            using var file = new Veche.Log.AtomicFile(path, path + ".part", ownerOnly: true);
            await context.Error.WriteLineAsync("reading the copy, and replaying its log").ConfigureAwait(false);
            using KeyValueStore store = SnapshotSalvage.OpenStopped(context.Parsed.GetRequiredValue(Copy), context.Parsed.GetValue(Log), scratch, problems);
            string summary = await CompareAsync(context, store, file.Stream, cancellationToken).ConfigureAwait(false);
            file.Commit();
            problems.ForEach(problem => context.Output.WriteLine($"later writes may be missing: {problem}"));
            context.Output.WriteLine($"{summary}. Leases, users and roles were not compared. `veche rollback show {path}` lists the writes");
            return problems.Count == 0 ? ExitCode.Done : ExitCode.Refused;
        }
        catch (Exception exception) when (exception is IOException or UnauthorizedAccessException or InvalidDataException)
        {
            throw new CommandFailedException(ExitCode.Refused, exception.Message);
        }
        finally
        {
            if (Directory.Exists(scratch))
            {
                Directory.Delete(scratch, recursive: true);
            }
        }
    }

    private static async Task<string> CompareAsync(ClientContext context, KeyValueStore store, Stream file, CancellationToken cancellationToken)
    {
        long? found = await FindForkAsync(context, store, cancellationToken).ConfigureAwait(false);
        if (found is not null && (context.Parsed.GetValue(Fork) ?? found) != found)
        {
            throw new CommandFailedException(ExitCode.Usage, $"the last revision that both sides have is {found}. Leave out --fork-revision");
        }

        Task<RangeResponse?> ReadClusterAsync(RangeRequest request) => ReadAsync(context.Connection, request, cancellationToken);
        RangeResponse? now = await ReadClusterAsync(new RangeRequest { Key = ByteString.CopyFrom(0) }).ConfigureAwait(false);
        var cluster = new KeyHistory(now!.Header.Revision, ReadClusterAsync);

        // The copy's users do not count: its files are open to the operator anyway.
        var owner = new Api.Commands.Caller { IsMember = true };
        var copy = new KeyHistory(store.CurrentRevision, request => Task.FromResult(request.Revision < store.CompactRevision ? null : store.Range(request, owner)));
        if (context.Parsed.GetValue(Fork) is { } fork && (fork < 1 || fork > Math.Min(copy.Revision, cluster.Revision)))
        {
            throw new CommandFailedException(
                ExitCode.Usage, $"--fork-revision must be one that both sides have: the copy is at {copy.Revision}, and the cluster at {cluster.Revision}");
        }

        long? stated = found is null ? context.Parsed.GetValue(Fork) : null;
        var comparison = new CopyComparison(copy, cluster, found ?? stated);
        if (stated is not null && await comparison.FindContradictionAsync().ConfigureAwait(false) is { } differing)
        {
            throw new CommandFailedException(
                ExitCode.Usage, $"the copy and the cluster already differ at revision {differing}, so --fork-revision must be {differing - 1} or less");
        }

        long keys = 0, lost = 0, unknown = 0;
        await comparison.RunAsync(write =>
        {
            if (write is not null)
            {
                file.Write(Encoding.UTF8.GetBytes(RecordOf(write, copy.Revision).ToLine() + "\n"));
                lost += write.IsLost ? 1 : 0;
                unknown += write.IsLost ? 0 : 1;
            }

            if (++keys % KeysBetweenReports == 0)
            {
                context.Error.WriteLine($"{keys} keys compared");
            }
        }).ConfigureAwait(false);
        string doubt = unknown > 0 ? $", and may lack that of {unknown} more, whose history is compacted (see --fork-revision)" : string.Empty;
        return $"the cluster lacks the last write of {lost} of {keys} keys{doubt}{(found is null ? string.Empty : $". Both have the revisions through {found}")}";
    }

    private static async Task<long?> FindForkAsync(ClientContext context, KeyValueStore store, CancellationToken cancellationToken)
    {
        try
        {
            DescribeReply member = await context.Connection.ReadAsync(
                static (member, options) => new Api.Members.Members.MembersClient(member).DescribeAsync(new DescribeRequest(), options),
                Need.Root,
                cancellationToken).ConfigureAwait(false);
            return MemberHistory.ForkRevision(store, context.Parsed.GetRequiredValue(Copy), context.Parsed.GetValue(Log), member);
        }
        catch (CommandFailedException)
        {
            // etcd has no such call. Any other cause also stops the comparison.
            return null;
        }
    }

    private static async Task<RangeResponse?> ReadAsync(Connection connection, RangeRequest request, CancellationToken cancellationToken)
    {
        try
        {
            return await connection.ReadAsync((member, options) => new KV.KVClient(member).RangeAsync(request, options), Need.Root, cancellationToken)
                .ConfigureAwait(false);
        }
        catch (CommandFailedException exception) when (exception.Message.Contains("revision has been compacted", StringComparison.Ordinal))
        {
            return null;
        }
    }

    private static RollbackRecord RecordOf(MissingWrite write, long lastRevision) => new RollbackRecord
    {
        Index = write.Last?.ModRevision ?? lastRevision,
        Term = 0,
        Time = DateTimeOffset.UtcNow,
        Origin = "0",
        Concern = "unknown",
        Acknowledged = "unknown",
        Lost = write.IsLost ? "yes" : "unknown",
        Cause = "fork",
        Kind = string.Empty,
        ModRevision = write.ModRevision,
    }.WithChange(write.Last ?? new KeyValue { Key = write.Key }, isDeletion: write.Last is null);
}
