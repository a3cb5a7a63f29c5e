using Google.Protobuf;
using Veche.Api;
using Veche.Api.Commands;
using Veche.Store.Auth;
using Veche.Store.Mvcc;
using static Veche.Store.Tests.Auth.AuthCommands;

namespace Veche.Store.Tests.Auth;

/// <summary>The keys that a caller may not touch, and the search for them in a lease or a transaction.</summary>
public sealed class ForbiddenRangesTests : IDisposable
{
    private readonly StoreHarness _store = Enabled();
    private int _seeks;

    private AuthView Users => _store.Store.Auth;

    public void Dispose() => _store.Dispose();

    [Theory]
    [InlineData("b-c e-f", "\0-b c-e f-")]
    [InlineData("\0-c e-\0", "c-e")]
    [InlineData("b-b", "\0-")]
    [InlineData("\0-\0a", "\0a-")]
    public void Gaps_are_all_other_keys_and_none_is_empty(string permitted, string gaps)
    {
        var permissions = new KeyPermissions(permitted.Split(' ').Select(static range => new Permission { Key = B(range[..1]), RangeEnd = B(range[2..]) }));
        Assert.Equal(gaps, string.Join(' ', permissions.Gaps.Select(static gap => $"{gap.Key.ToStringUtf8()}-{gap.End?.ToStringUtf8()}")));
    }

    [Fact]
    public void A_lease_is_refused_exactly_when_one_of_its_keys_is_and_many_gaps_cost_no_more_seeks_than_keys()
    {
        foreach (string range in (string[])["mn", "op", "qr", "s\0"])
        {
            _store.Auth(Grant("writer", Permission.Types.Type.Readwrite, range[..1], range[1..]), "root");
            Caller alice = _store.By("alice");
            for (int subset = 0; subset < 256; subset++)
            {
                ByteString[] keys = [.. "abdkmnqz".Where((_, i) => ((subset >> i) & 1) == 1).Select(static key => B($"{key}"))];
                bool reads = keys.All(key => Users.CheckRead(alice, key, ByteString.Empty) is null);
                bool writes = keys.All(key => Users.CheckWrite(alice, key, ByteString.Empty) is null);
                Assert.Equal(reads, RequestPermissions.CheckVisible(Users, alice, 1, Attached(keys)) is null);
                _seeks = 0;
                Assert.Equal(writes, RequestPermissions.CheckAttached(Users, alice, 1, Attached(keys)) is null);
                Assert.InRange(_seeks, 1, range == "mn" ? 4 : keys.Count(key => Users.CheckWrite(alice, key, ByteString.Empty) is null) + 1);
            }
        }
    }

    [Fact]
    public void Nothing_is_searched_for_an_administrator_or_without_a_lease()
    {
        Assert.Null(RequestPermissions.CheckAttached(Users, _store.By("root"), 1, Attached(B("z"))));
        Assert.Null(RequestPermissions.CheckVisible(Users, _store.By("root"), 1, Attached(B("z"))));
        Assert.Null(RequestPermissions.CheckVisible(AuthView.Empty, null, 1, Attached(B("z"))));
        Assert.Null(RequestPermissions.CheckAttached(Users, _store.By("alice"), 0, Attached(B("z"))));
        Assert.Equal(0, _seeks);
    }

    [Fact]
    public void Every_key_is_forbidden_to_an_anonymous_caller() =>
        Assert.Same(AuthErrors.UserEmpty, RequestPermissions.CheckVisible(Users, null, 1, Attached(B("b"))));

    [Fact]
    public void Every_comparison_of_a_transaction_needs_permission()
    {
        var request = new TxnRequest { Compare = { new Compare { Key = B("a") }, new Compare { Key = B("z") } } };
        Assert.Same(AuthErrors.PermissionDenied, _store.As("alice", new() { Txn = request }));
    }

    private RequestPermissions.AttachedKeys Attached(params ByteString[] keys) => (long _, KeyRange range) =>
    {
        _seeks++;
        return keys.Where(key => range.Contains(key.Span));
    };
}
