using Google.Protobuf;
using Veche.Api;
using Veche.Api.Commands;
using Veche.Api.Replication;
using Veche.Store.Standby;
using static Veche.Store.Tests.StoreHarness;

namespace Veche.Store.Tests.Standby;

/// <summary>A standby has its source's state at the source's revisions, and says why when it cannot.</summary>
public sealed class FollowingTests : IDisposable
{
    private readonly List<Site> _sites = [];
    private readonly Site _source;
    private readonly Site _standby;

    public FollowingTests() => (_source, _standby) = (new Site(_sites), new Site(_sites));

    public void Dispose() => _sites.ForEach(static site => site.Dispose());

    public static TheoryData<int> Seeds => [.. Enumerable.Range(1, 20)];

    [Theory]
    [MemberData(nameof(Seeds))]
    public void A_standby_equals_its_source_through_changes_of_leader(int seed)
    {
        var random = new Random(seed);
        using IEnumerator<Command> commands = RandomCommands.Make(random, 600).GetEnumerator();
        for (int i = 0; i < 200 && commands.MoveNext(); i++)
        {
            _source.Harness.Do(commands.Current);
            _source.Store.ReclaimSlice(3);
        }

        Assert.Null(_standby.Follow(_source));
        while (commands.MoveNext())
        {
            _source.Store.KeepsHistoryAfter = _standby.Store.CurrentRevision;
            _source.Harness.Do(commands.Current);
            _standby.Step();
            _standby.Store.ReclaimSlice(3);
            if (random.Next(150) == 0)
            {
                _standby.Elect();
            }
        }

        _standby.Run();
        Assert.Null(_standby.Driver.Problem);
        Assert.Equal(_source.Describe(), _standby.Describe());
        _source.Store.KeepsHistoryAfter = long.MaxValue;
        Assert.Equal(ReclaimedDataBytes(_source.Store), ReclaimedDataBytes(_standby.Store));
    }

    [Fact]
    public void Users_arrive_with_the_copy_and_with_later_changes()
    {
        ChangeUsers(new AuthCommand { UserAdd = new() { Name = "root", Options = new() { NoPassword = true } } });
        ChangeUsers(new AuthCommand { UserAdd = new() { Name = "gone", Options = new() { NoPassword = true } } });
        Follow();
        Assert.Equal(["gone", "root"], _standby.Store.Auth.Users.Keys);

        ChangeUsers(new AuthCommand { UserDelete = new() { Name = "gone" } });
        ChangeUsers(new AuthCommand { UserGrantRole = new() { User = "root", Role = "root" } });
        _standby.Run();
        ChangeUsers(new AuthCommand { Enable = new() });
        _standby.Run();
        Assert.True(_standby.Store.Auth.IsEnabled);
        Assert.Equal(_source.Store.Auth.Revision, _standby.Store.Auth.Revision);
        Assert.Equal(_source.Store.Auth.Users, _standby.Store.Auth.Users);
    }

    [Fact]
    public void A_standby_refuses_every_change_by_clients()
    {
        _source.Harness.Do(new Command { LeaseGrant = new() { ID = 1, TTL = 10 } });
        _source.Harness.Put("a", "1", lease: 1);
        Follow();
        Command[] changes =
        [
            PutOf("a", "2"),
            new() { DeleteRange = new() { Key = B("a") } },
            new() { Txn = new() { Success = { new RequestOp { RequestPut = PutOf("a", "2").Put } } } },
            new() { Compact = new() { Revision = 2 } },
            new() { LeaseGrant = new() { ID = 2, TTL = 10 } },
            new() { LeaseRevoke = new() { ID = 1 }, ExpiredInTerm = (ulong)_standby.Harness.Term },
            new() { Auth = new() { RoleAdd = new() { Name = "r" } } },
            new() { Session = new() { Open = new() { Id = 1 } } },
        ];
        Assert.All(changes, change => Assert.Same(StandbyErrors.NotPrimary, _standby.Store.WouldRefuse(change)));
        Assert.All(_standby.Harness.DoAll(changes), static answer => Assert.Same(StandbyErrors.NotPrimary, answer));
        Assert.Equal(_source.Describe(), _standby.Describe());
    }

    [Fact]
    public void Half_of_a_copy_is_neither_shown_nor_backed_up_nor_promoted()
    {
        _source.Harness.DoAll([.. Enumerable.Range(0, 50).Select(static i => PutOf($"k{i}", "value"))]);
        Assert.Null(_standby.Follow(_source));
        _standby.Until(() => _standby.State.CopiedRecords > 0);
        Assert.Same(StandbyErrors.Copying, _standby.Harness.Refused(static range => range.Key = B("k0")));
        Assert.Same(StandbyErrors.Copying, _standby.Harness.Refused(static range => range.RangeEnd = B("z")));
        Assert.Same(StandbyErrors.Copying, Assert.Throws<StoreException>(() => _standby.Store.OpenBackup("3.5.0")).Error);
        Assert.Same(StandbyErrors.Outdated, _standby.Force());
    }

    [Fact]
    public void A_member_that_gets_a_snapshot_between_two_fragments_applies_the_same_revision()
    {
        Follow();
        _source.Harness.Put("large", new string('v', 1000));
        _standby.Until(() => _standby.State.Fragments == 3);
        using var image = new MemoryStream();
        using (Replica.IStateImage captured = _standby.Store.Capture())
        {
            captured.WriteTo(image);
        }

        image.Position = 0;
        _standby.Store.Restore(image, _standby.Store.Applied);
        _standby.Until(() => _standby.State.Fragments == 0);
        Assert.Equal(_source.Describe(), _standby.Describe());
    }

    [Fact]
    public void A_deposed_leaders_changes_do_nothing()
    {
        Follow();
        var changes = new StandbyCommand.Types.Changes { After = 1, Granted = { new SourceLease { Id = 7, TtlSeconds = 5 } } };
        Assert.Same(StoreErrors.DecidedInAnotherTerm, _standby.Do(new StandbyCommand { Changes = changes, Term = _standby.Harness.Term - 1 }));
        Assert.Empty(_standby.Store.Leases());
    }

    [Theory]
    [InlineData(2, 2, 3)]
    [InlineData(3, 2, 3)]
    [InlineData(2, 3, 3)]
    [InlineData(2, 2, 4)]
    public void A_revision_is_applied_only_if_it_comes_out_as_at_the_source(long version, long created, long modified)
    {
        _source.Harness.Put("a", "1");
        Follow();
        var other = new Event { Kv = new KeyValue { Key = B("b"), Version = 1, CreateRevision = 3, ModRevision = 3 } };
        var put = new Event { Kv = new KeyValue { Key = B("a"), Value = B("2"), Version = version, CreateRevision = created, ModRevision = modified } };
        StoreError? error = _standby.Do(new StandbyCommand { Changes = new() { After = 2, Revisions = { new RevisionChange { Events = { other, put } } } } });
        bool fits = (version, created, modified) == (2, 2, 3);
        Assert.Equal(fits ? null : StandbyErrors.Diverged, error);
        Assert.Equal(fits ? "a=2 b=" : "a=1", _standby.Harness.Keys("a", "z"));
    }

    [Fact]
    public void A_source_that_has_compacted_past_the_standby_changes_nothing_until_the_operator_asks_for_a_copy()
    {
        _source.Harness.Put("a", "1");
        Follow();
        string before = _standby.Describe();
        _source.Harness.Put("a", "2");
        _source.Harness.Compact(_source.Harness.Put("a", "3").Header.Revision);
        ReclaimedDataBytes(_source.Store);
        _standby.Run();
        Assert.Contains("has compacted its history through revision 4, past this cluster's 2", _standby.Driver.Problem);
        Assert.Contains("--copy-again", _standby.Follow(_source));
        Assert.Equal(before, _standby.Describe());

        Assert.Null(_standby.Follow(_source, copiesAgain: true));
        _standby.Run();
        Assert.Equal(_source.Describe(), _standby.Describe());
    }

    [Fact]
    public void Compacted_history_is_kept_until_a_standby_has_it()
    {
        Follow();
        _source.Store.KeepsHistoryAfter = 1;
        _source.Harness.Put("a", "1");
        _source.Harness.Compact(_source.Harness.Put("a", "2").Header.Revision);
        Assert.False(_source.Store.NeedsTidying);
        Assert.False(_source.Store.ReclaimSlice(100));
        _standby.Run();
        Assert.Equal(_source.Describe(), _standby.Describe());
        _source.Store.KeepsHistoryAfter = 3;
        Assert.True(_source.Store.NeedsTidying);
    }

    [Theory]
    [InlineData(0, "behind this cluster's")]
    [InlineData(1, "history differs")]
    [InlineData(5, "history differs")]
    public void A_source_that_was_restored_to_an_earlier_state_is_not_followed(int writesSince, string problem)
    {
        _source.Harness.Put("a", "1");
        Follow();
        string before = _standby.Describe();
        _source.Dispose();
        _source.Elect(InMemory());
        for (int i = 0; i < writesSince; i++)
        {
            _source.Harness.Put($"other{i}", "1");
        }

        _standby.Run();
        Assert.Contains(problem, _standby.Driver.Problem);
        Assert.Contains("If the source has lost data, 'veche standby promote --force'", _standby.Driver.Problem);
        Assert.Equal(before, _standby.Describe());
    }

    [Fact]
    public void A_wrong_source_or_data_of_its_own_is_refused_and_changes_nothing()
    {
        var third = new Site(_sites);
        third.Harness.Put("own", "1");
        Assert.Contains("has data or standbys of its own", third.Follow(_source));
        Assert.Contains("has data or standbys of its own", third.Follow(_source, copiesAgain: true));
        Assert.Equal(new StandbyState(), third.State);
        Assert.Contains("own id", _standby.Follow(_standby));

        Follow();
        StandbyState before = _standby.State;
        Assert.Contains("not the source of this cluster's data", _standby.Follow(third, copiesAgain: true));
        Assert.Contains("the source follows this cluster", _source.Follow(_standby));
        Assert.Same(before, _standby.State);
    }

    [Fact]
    public void A_write_between_the_check_and_the_command_keeps_an_empty_cluster_from_following()
    {
        _standby.Harness.Put("own", "1");
        Assert.Same(StandbyErrors.Outdated, _standby.Do(new StandbyCommand { Follow = new() { Source = _source.Remote, CheckedRevision = 1 } }));
    }

    [Fact]
    public void A_copy_and_the_role_survive_a_restart()
    {
        DirectoryInfo directory = Directory.CreateTempSubdirectory("veche-standby-");
        var options = new StoreOptions { DataDirectory = directory.FullName };
        _standby.Dispose();
        _standby.Elect(new StoreHarness(KeyValueStore.Open(options)));
        _source.Harness.DoAll([.. RandomCommands.Make(new Random(1), 200)]);
        _source.Harness.Do(new Command { Put = new() { Key = B("large"), Value = ByteString.CopyFrom(new byte[20_000]) } });
        Follow();
        _standby.Dispose();
        _standby.Elect(new StoreHarness(KeyValueStore.Open(options)));
        Assert.Equal(ClusterRole.Standby, _standby.State.Role);
        Assert.Equal(_source.Describe(), _standby.Describe());
        _standby.Dispose();
        _standby.Elect(InMemory());
        directory.Delete(recursive: true);
    }

    private static long ReclaimedDataBytes(KeyValueStore store)
    {
        while (store.NeedsTidying)
        {
            store.Tidy();
        }

        return store.DataBytes;
    }

    private void ChangeUsers(AuthCommand command) => Assert.IsNotType<StoreError>(_source.Harness.Do(new Command { Auth = command }));

    private void Follow()
    {
        Assert.Null(_standby.Follow(_source));
        _standby.Run();
        Assert.Equal(ClusterRole.Standby, _standby.State.Role);
    }
}
