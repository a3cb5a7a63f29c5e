using Google.Protobuf;
using Veche.Api;
using Veche.Cli.Rollbacks;

namespace Veche.Cli.Tests.Rollbacks;

/// <summary>A fork's revision that is stated too high would leave the copy's writes up to it out.</summary>
public sealed class StatedForkTests
{
    [Theory]
    [InlineData(2, null)]
    [InlineData(3, null)]
    [InlineData(4, 4L)]
    [InlineData(5, 4L)]
    public async Task The_first_write_that_the_copy_never_had_contradicts_a_later_fork(long stated, long? contradiction) =>
        Assert.Equal(contradiction, await new CopyComparison(Puts("abcdef"), Puts("abyx"), stated).FindContradictionAsync());

    /// <summary>One key for each revision from 2 on.</summary>
    private static KeyHistory Puts(string keys) => new(keys.Length + 1, request => Task.FromResult<RangeResponse?>(new RangeResponse
    {
        Kvs =
        {
            keys.Order().Select(key => new KeyValue { Key = ByteString.CopyFrom((byte)key), ModRevision = keys.IndexOf(key, StringComparison.Ordinal) + 2 })
                .Where(put => put.ModRevision <= request.Revision && (put.Key == request.Key || !request.RangeEnd.IsEmpty)),
        },
    }));
}
