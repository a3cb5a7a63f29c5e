using Google.Protobuf;
using Veche.Api;
using Veche.Server.Standby.Etcd;
using Veche.Store.Standby;

namespace Veche.Server.Tests.Standby.Etcd;

public sealed class RevisionBufferTests
{
    private readonly RevisionBuffer _buffer = new(after: 5);

    [Fact]
    public void ARevisionThatAFragmentCutsIsNotWholeUntilItsEndHasCome()
    {
        _buffer.Add(Response(isFragment: true, 6, 7, 7));
        Assert.Equal([1], Sizes());
        _buffer.Add(Response(isFragment: true, 7));
        _buffer.Add(Response(isFragment: false));
        Assert.Equal([1], Sizes());
        _buffer.Add(Response(isFragment: false, 7, 8));
        Assert.Equal([1, 4, 1], Sizes());
    }

    [Fact]
    public void TheStandbysOwnRevisionGivesTheFingerprintAndIsNotReported()
    {
        _buffer.Add(Response(isFragment: false, 5, 5, 6));
        Assert.Equal(Fingerprint.Of(Response(isFragment: false, 5, 5).Events), _buffer.FingerprintOfAfter);
        Assert.Equal([1], Sizes());
    }

    [Fact]
    public void NothingAfterAMissingRevisionIsReported()
    {
        _buffer.Add(Response(isFragment: false, 6, 8, 9));
        Assert.True(_buffer.HasGap);
        Assert.Equal(6, _buffer.Last);
    }

    [Fact]
    public void ACompactedWatchIsAGap()
    {
        _buffer.Add(new WatchResponse { Canceled = true, CompactRevision = 9 });
        Assert.True(_buffer.HasGap);
    }

    [Fact]
    public void RevisionsStayUntilTheStandbyHasThem()
    {
        _buffer.Add(Response(isFragment: false, 6, 7, 7, 8));
        Assert.Single(_buffer.Peek(maxBytes: 1));
        Assert.True(_buffer.TryAdvance(5));
        Assert.Equal([1, 2, 1], Sizes());
        Assert.True(_buffer.TryAdvance(7));
        Assert.Equal([1], Sizes());
        Assert.Equal(Fingerprint.Of(Response(isFragment: false, 7, 7).Events), _buffer.FingerprintOfAfter);
        Assert.False(_buffer.TryAdvance(6) || _buffer.TryAdvance(9));
        Assert.True(_buffer.TryAdvance(8));
        Assert.Equal(0, _buffer.Bytes);
    }

    private static WatchResponse Response(bool isFragment, params long[] revisions) => new()
    {
        Fragment = isFragment,
        Events = { revisions.Select(static at => new Event { Kv = new KeyValue { Key = ByteString.CopyFromUtf8($"k{at}"), ModRevision = at } }) },
    };

    private int[] Sizes() => [.. _buffer.Peek(long.MaxValue).Select(static change => change.Events.Count)];
}
