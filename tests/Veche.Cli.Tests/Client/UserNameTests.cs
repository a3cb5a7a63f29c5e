using Veche.Server.Semantics;
using static Veche.Cli.Tests.Standby.Sites;

namespace Veche.Cli.Tests.Client;

/// <summary>Users' names in terminals, logs and rollback files.</summary>
public sealed class UserNameTests
{
    [Fact]
    public async Task A_name_stays_one_short_line_of_text()
    {
        string name = "a\u001b[2J\n\u009b\u202e" + new string('x', 5000);
        using var log = new RecordedLog();
        await using TestCluster cluster = await Clusters.StartAsync(new TestClusterOptions { Loggers = log });
        var auth = new Api.Auth.AuthClient(cluster.Members[0].Connect());
        await auth.UserAddAsync(new() { Name = name, Password = "p" });
        await auth.RoleAddAsync(new() { Name = name });
        await auth.UserGrantRoleAsync(new() { User = name, Role = name });
        List<string> shown = [await MustAsync(cluster, "user list"), await MustAsync(cluster, "role list"), await MustAsync(cluster, $"user get {name}")];

        await auth.UserAddAsync(new() { Name = "root", Password = "p" });
        await auth.UserGrantRoleAsync(new() { User = "root", Role = "root" });
        await auth.AuthEnableAsync(new());
        await Assert.ThrowsAsync<Grpc.Core.RpcException>(async () => await auth.AuthenticateAsync(new() { Name = name }));
        shown.Add(log.Warnings.Single(static line => line.StartsWith("wrong user", StringComparison.Ordinal)));
        Assert.All(shown, static text => Assert.True(text.Length < 700 && text.Contains(@"a\x1b[2J\x0a\x9b\u202ex", StringComparison.Ordinal), text));
    }

    [Fact]
    public async Task A_rolled_back_write_is_reapplied_only_if_its_user_may_make_it()
    {
        await using TestCluster cluster = await Clusters.StartAsync();
        var auth = new Api.Auth.AuthClient(cluster.Members[0].Connect());
        await auth.UserAddAsync(new() { Name = "root", Password = "p" });
        await auth.UserGrantRoleAsync(new() { User = "root", Role = "root" });
        await auth.UserAddAsync(new() { Name = "alice", Password = "p" });
        await MustAsync(cluster, "role add r");
        await MustAsync(cluster, "role grant-permission r write a --prefix");
        await MustAsync(cluster, "role grant-permission r read b");
        await auth.UserGrantRoleAsync(new() { User = "alice", Role = "r" });

        (string? User, string Key)[] writes = [("alice", "a1"), ("root", "b"), ("alice", "b"), ("deleted", "c"), (null, "d")];
        string file = Path.Combine(cluster.Directory, "rollback.jsonl");
        await File.WriteAllLinesAsync(file, writes.Select(static (write, index) => new RollbackRecord
        {
            Index = index, Term = 1, Time = default, Origin = "1", Concern = "majority", Acknowledged = "no", Lost = "yes", Cause = "conflict", Kind = "put",
            User = write.User, Key = write.Key, Value = write.User ?? "anonymous",
        }.ToLine()));
        await ExpectAsync(cluster, $"rollback reapply {file} --all --force", 1, "put b: left alone: user alice may not", "put c: left alone");
        Assert.Equal("a1\nalice\nb\nroot\nd\nanonymous\n", await MustAsync(cluster, "get a z -o plain"));
    }
}
