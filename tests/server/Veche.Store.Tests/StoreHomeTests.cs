using Veche.Api.Commands;
using Veche.Replica;
using Veche.Store.Engine;

namespace Veche.Store.Tests;

/// <summary>Which directories a store uses, keeps and deletes, whatever a crash has left.</summary>
public sealed class StoreHomeTests : IDisposable
{
    private readonly string _root = Directory.CreateTempSubdirectory("veche-home-").FullName;

    private StoreHome Home => new(_root);

    private string Directories => string.Join(' ', StoreFiles.DirectoriesIn(_root));

    public void Dispose() => Directory.Delete(_root, recursive: true);

    [Theory]
    [InlineData("")]
    [InlineData("store-x")]
    [InlineData("other-1")]
    public void A_file_that_names_no_store_is_refused(string name)
    {
        Write("CURRENT-STORE", name);
        Assert.Contains("CURRENT-STORE is damaged", Assert.Throws<IOException>(() => Home.OpenEngine()).Message, StringComparison.Ordinal);
    }

    [Fact]
    public void A_start_after_an_interrupted_repair_keeps_the_damaged_store_and_a_staged_one()
    {
        Make("store-1", "store-2", "damaged-store-8", "damaged-store-9");
        Stage(3, 4);
        Write("DAMAGED-STORE", "store-1");
        Write("CURRENT-STORE", "store-3");
        Home.OpenEngine().Dispose();
        Assert.Equal("damaged-store-1 store-3 store-4", Directories);
        Assert.False(File.Exists(PathOf("DAMAGED-STORE")));
        Assert.False(File.Exists(PathOf("store-3/STAGED")));
    }

    [Fact]
    public void A_store_that_is_put_aside_is_followed_by_an_empty_one_with_a_new_name()
    {
        Make("store-1", "store-5", "store-old");
        Assert.Equal(PathOf("damaged-store-1"), Home.PutAside());
        Assert.Equal("damaged-store-1 store-5 store-old", Directories);
        Home.OpenEngine().Dispose();
        Assert.Equal((true, "damaged-store-1 store-6"), (Home.AwaitsState, Directories));

        // The empty one does not displace the one with data.
        Home.PutAside();
        Assert.Equal("damaged-store-1 damaged-store-6", Directories);
    }

    [Fact]
    public void A_store_that_is_put_aside_only_halfway_does_not_open_empty()
    {
        Make("store-1");
        Write("damaged-store-1", "in the way");
        Assert.ThrowsAny<IOException>(() => Home.PutAside());
        Assert.Throws<StateDamagedException>(() => Home.OpenEngine());
    }

    [Fact]
    public void Obsolete_staged_states_go_but_never_the_one_in_use()
    {
        Stage(1, 2, 3, 4);
        Make("store-5");
        Home.Staged!.Remove(static position => position.Index < 4);
        Assert.Equal("store-1 store-4 store-5", Directories);
    }

    [Fact]
    public void A_successor_is_private_and_leaves_no_doubt_about_the_store_in_use()
    {
        Make("store-1");
        IKeyValueEngine successor = Home.CreateSuccessor().Engine;
        successor.Dispose();
        Assert.Equal("store-1", File.ReadAllText(PathOf("CURRENT-STORE")));
        AssertPrivate("store-2");
        Home.Confirm();
        Assert.Equal("store-1 store-2", Directories);
        Home.Remove(successor);
        Home.Remove(successor);
        Assert.Equal("store-1", Directories);
    }

    [Fact]
    public void A_look_at_an_open_store_changes_nothing()
    {
        string directory = PathOf("data");
        Assert.Same(StoredMembers.None, StoredMembers.Read(directory));
        Assert.Same(StoredMembers.None, StoredMembers.Read(_root));
        using var store = new StoreHarness(KeyValueStore.Open(new StoreOptions { DataDirectory = directory }));
        AssertPrivate("data");
        AssertPrivate("data/store-1");
        store.Do(new Command { Member = new() { Id = 7 } });
        store.Store.Flush();
        Make("data/store-2");
        Assert.Equal(7UL, Assert.Single(StoredMembers.Read(directory).Members).Id);
        StoreHome home = StoreHome.ToRead(directory)!;
        home.Confirm();
        Assert.Null(home.Staged);
        Assert.Equal(["store-1", "store-2"], StoreFiles.DirectoriesIn(directory));
    }

    [Fact]
    public void A_home_in_memory_has_nothing_to_keep()
    {
        var home = new StoreHome(null);
        home.Confirm();
        home.MarkDamaged();
        Assert.False(home.AwaitsState);
        Assert.Null(home.Staged);
    }

    [Fact]
    public void A_staged_state_that_becomes_the_one_in_use_is_staged_no_more()
    {
        Stage(2);
        (IKeyValueEngine engine, Action makeCurrent) = Home.Staged!.Open(new(2, 0))!.Value;
        engine.Dispose();
        makeCurrent();
        Assert.False(File.Exists(PathOf("store-2/STAGED")));
    }

    private string PathOf(string name) => Path.Combine(_root, name);

    private void Write(string name, string text) => File.WriteAllText(PathOf(name), text);

    private void Make(params string[] names) => Array.ForEach(names, name => Directory.CreateDirectory(PathOf(name)));

    /// <summary>Each stands at the index of its number.</summary>
    private void Stage(params byte[] numbers)
    {
        foreach (byte number in numbers)
        {
            byte[] position = [number, .. new byte[15]];
            Make($"store-{number}");
            File.WriteAllBytes(PathOf($"store-{number}/STAGED"), position);
        }
    }

    private void AssertPrivate(string name)
    {
        if (!OperatingSystem.IsWindows())
        {
            Assert.Equal(UnixFileMode.UserRead | UnixFileMode.UserWrite | UnixFileMode.UserExecute, File.GetUnixFileMode(PathOf(name)));
        }
    }
}
