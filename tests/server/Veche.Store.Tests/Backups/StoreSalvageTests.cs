using System.Globalization;
using Google.Protobuf;
using Veche.Api;
using Veche.Api.Commands;
using Veche.Raft;
using Veche.Replica;
using Veche.Store.Backups;
using Veche.Store.Mvcc;
using Veche.Store.Tests.Auth;
using Veche.Store.Tests.Formats;
using static Veche.Store.Tests.Backups.BackupHarness;
using static Veche.Store.Tests.StoreHarness;

namespace Veche.Store.Tests.Backups;

/// <summary>
/// Stores of one cluster, separated by commas. Each is the number of <see cref="Commands"/> that it has applied, then its damaged records: a kind of
/// <see cref="KeyLayout"/>, alone or with a key or revision. "8 cb h6" has lost the current record of b and the history of revision 6.
/// </summary>
public sealed class StoreSalvageTests : IDisposable
{
    private const string After8 = "a1 b2 dx lease7 alice at 7";
    private const string After11 = "b3 dx lease8 alice at 9";

    /// <summary>The value of d is so large that only the history has it, at revision 5.</summary>
    private static readonly Command[] Commands =
    [
        new() { LeaseGrant = new LeaseGrantRequest { ID = 7, TTL = 60 } },
        new() { Auth = AuthCommands.AddUser("alice") },
        PutOf("a", "1", lease: 7),
        PutOf("b", "1"),
        PutOf("c", "1"),
        PutOf("d", new string('x', 2000)),
        PutOf("b", "2"),
        new() { DeleteRange = new DeleteRangeRequest { Key = B("c") } },
        new() { LeaseGrant = new LeaseGrantRequest { ID = 8, TTL = 60 } },
        PutOf("b", "3"),
        new() { LeaseRevoke = new LeaseRevokeRequest { ID = 7 } },
    ];

    private readonly string _root = Directory.CreateTempSubdirectory("veche-salvage-").FullName;
    private readonly List<long> _progress = [];

    public void Dispose() => Directory.Delete(_root, recursive: true);

    [Theory]
    [InlineData("8 c", After8, "^$")]
    [InlineData("8 i h6, empty", After8, "^$")]
    [InlineData("6, 8 h5", After8, "^$")]
    [InlineData("8 cb h6, 7 h6", After8, "^$")]
    [InlineData("8 cb h6, 6, 3", "a1 dx lease7 alice at 7", "^b is missing$")]
    [InlineData("6, 8 c i", "a1 b1 dx lease7 alice at 7", "^a may be stale; b may be stale; d may be stale$")]
    [InlineData("8 ca ia h5", "b2 lease7 alice at 7", "^d is missing; 1 more keys are missing[^;]*$")]
    [InlineData("8, 9 l", After8, "^the leases are those of an older store$")]
    [InlineData("8, absent", After8, "^[^;]*cannot be opened.*It may have had later writes$")]
    public void The_newest_store_that_can_tell_decides_and_any_store_may_have_the_value(string stores, string snapshot, string findings)
    {
        SalvageReport report = Salvage(stores, logs: null, snapshot, findings);
        Assert.Equal(Enumerable.Range(1, (int)report.Saved).Select(static saved => (long)saved), _progress);
    }

    [Theory]
    [InlineData("8, absent", 0, 11, 3, After11, "^$")]
    [InlineData("8 u, 8", 8, 10, 2, "a1 b3 dx lease7 lease8 alice at 8", "^$")]
    [InlineData("empty", 0, 11, 11, After11, "^$")]
    [InlineData("8 u", 0, 8, 8, After8, "^$")]
    [InlineData("8 u", 0, 7, 0, "a1 b2 dx lease7 at 7", "^the users and roles cannot be read, and are left out$")]
    [InlineData("8 u, 7", 8, 11, 0, After8, "^the users and roles are those of an older store; 3 later log entries[^;]*$")]
    [InlineData("8 h5", 8, 11, 3, "b3 lease8 alice at 9", "^d is missing; the logs were replayed without those keys[^;]*$")]
    [InlineData("8 l m", 8, 11, 0, "a1 b2 dx alice at 6", "^the leases cannot be read.*; the logs were not replayed.*; the revision of a store cannot be read")]
    public void A_log_is_replayed_only_on_a_state_that_gives_the_same_outcomes(
        string stores, int logBase, int logLast, long replayed, string snapshot, string findings)
    {
        var self = new MemberId(1);
        Entry[] entries = [.. Commands.Select((command, i) => new Entry(i + 1, 1, EntryKind.Command, CommandHeader.Wrap(self, i, command.ToByteArray())))];
        var logs = new SalvageLogs { Intact = { SalvageReplayTests.LogOf(self, Configuration.Of([self]), entries[..logLast], logBase) } };
        Assert.Equal(replayed, Salvage(stores, logs, snapshot, findings).Replayed);
    }

    [Fact]
    public void Without_any_data_there_is_no_snapshot() => Assert.Matches(
        "^there is no store with data that can be opened; .*absent", Assert.Throws<IOException>(() => Salvage("empty, absent", logs: null, "", "")).Message);

    [Fact]
    public void A_salvage_that_is_cancelled_closes_every_file()
    {
        Assert.Throws<OperationCanceledException>(() => StoreSalvage.Run(
            [Write("8")], Path.Combine(_root, "scratch"), static _ => Assert.Fail("It went on."), static _ => throw new OperationCanceledException()));
        Assert.Empty(StoreFiles.DescriptorsOf(_root));
    }

    private static string NameOf(byte[] key) => key[0] switch
    {
        KeyLayout.History => $"h{Revision.Read(key.AsSpan(1), out _).Main}",
        KeyLayout.Current or KeyLayout.Index => $"{(char)key[0]}{(char)key[1]}",
        _ => $"{(char)key[0]}",
    };

    private SalvageReport Salvage(string stores, SalvageLogs? logs, string snapshot, string findings)
    {
        byte[] file = [];
        string[] directories = [.. stores.Split(", ").Select(Write)];
        SalvageReport report = StoreSalvage.Run(directories, logs, Path.Combine(_root, "scratch"), backup => file = Written(backup.WriteTo), _progress.Add);
        using StoreHarness restored = Restore(OpenFile(file));
        KeyValueStore store = restored.Store;
        string[] content =
        [
            .. restored.Range("\0", "\0").Kvs.Select(static kv => $"{kv.Key.ToStringUtf8()}{(char)kv.Value[0]}"),
            .. store.Leases().Select(static lease => $"lease{lease.Id}"), .. store.Auth.Users.Keys, $"at {store.CurrentRevision}",
        ];
        string[] found =
        [
            .. report.Missing.Select(static key => $"{key.ToStringUtf8()} is missing"),
            .. report.MaybeStale.Select(static key => $"{key.ToStringUtf8()} may be stale"), .. report.Problems,
        ];
        Assert.Equal(snapshot, string.Join(' ', content));
        Assert.Matches(findings, string.Join("; ", found));
        Assert.Equal((store.Keys, store.CurrentRevision, store.CompactRevision), (report.Saved, report.Revision, report.Revision));
        return report;
    }

    private string Write(string store)
    {
        string directory = Path.Combine(_root, store);
        string[] parts = store.Split(' ');
        if (store == "empty")
        {
            WriteDamaged(directory, [], static _ => false);
        }
        else if (store != "absent")
        {
            using StoreHarness source = new ObservedHome().Open();
            source.DoAll(Commands[..int.Parse(parts[0], CultureInfo.InvariantCulture)]);

            // A record of no kind ends the walk over the index before it meets damaged leases.
            WriteDamaged(
                directory,
                [.. PairsOf(source.Store.Engine), ([KeyLayout.Index + 1], [])],
                key => parts.Skip(1).Any(damage => NameOf(key).StartsWith(damage, StringComparison.Ordinal)));
        }

        return directory;
    }
}
