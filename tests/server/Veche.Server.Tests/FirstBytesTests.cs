using System.IO.Pipelines;
using Microsoft.AspNetCore.Connections;
using Veche.Server.Http;

namespace Veche.Server.Tests;

public sealed class FirstBytesTests
{
    [Fact]
    public async Task A_connection_on_which_nothing_comes_is_closed()
    {
        Pipe fromClient = new(), toClient = new();
        await using var connection = new DefaultConnectionContext("silent", new Ends(fromClient.Reader, toClient.Writer), new Ends(toClient.Reader, fromClient.Writer));
        Assert.False(await FirstBytes.JudgeAsync(connection, TimeSpan.FromMilliseconds(1), static buffer => buffer.IsEmpty ? null : true));
        Assert.True(connection.ConnectionClosed.WaitHandle.WaitOne());
    }

    private sealed record Ends(PipeReader Input, PipeWriter Output) : IDuplexPipe;
}
