using Microsoft.AspNetCore.Http;
using Veche.Server.Http;

namespace Veche.Server.Tests.Direct;

public sealed class GrpcTimeoutsTests
{
    [Theory]
    [InlineData("29999871u", "30049m")]
    [InlineData("99999999n", "149m")]
    [InlineData("5S", "5050m")]
    [InlineData("1439M", "86340050m")]
    [InlineData("99999999m", "100001S")]
    [InlineData("720H", "2592001S")]
    [InlineData("99999999H", "99999999H")]
    [InlineData("0S", "0S")]
    [InlineData("soon", "soon")]
    [InlineData(null, null)]
    public async Task A_valid_timeout_is_lengthened_within_eight_digits_and_any_other_stays(string? sent, string? expected)
    {
        var context = new DefaultHttpContext();
        context.Request.Headers[GrpcTimeouts.Header] = sent;
        string? seen = "not called";
        await GrpcTimeouts.AllowForTimerError(context, passed =>
        {
            seen = passed.Request.Headers[GrpcTimeouts.Header];
            return Task.CompletedTask;
        });
        Assert.Equal(expected, seen);
    }
}
