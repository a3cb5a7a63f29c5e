using System.Text;
using Google.Protobuf;
using Veche.Api;
using Veche.Server.Gateway;
using Veche.Server.Http;

namespace Veche.Server.Tests;

public sealed class JsonMessagesTests
{
    [Fact]
    public async Task Space_before_a_text_is_not_kept()
    {
        RequestBody body = BodyOf("          "u8, isLast: false);
        using var stop = new CancellationTokenSource();

        // It has looked at them when it comes back to wait for more.
        Task next = new JsonMessages(body, maxBytes: 100).NextAsync(PutRequest.Descriptor, stop.Token);
        await stop.CancelAsync();
        await Assert.ThrowsAnyAsync<OperationCanceledException>(() => next);
        Assert.Equal(0, body.Length);
    }

    /// <summary>Cut at each place: within a name, an escape, base64, a number and between two messages.</summary>
    [Fact]
    public async Task Messages_are_the_same_however_they_are_cut()
    {
        const string Text = "{\"key\":\"Zm9v\",\"x\":[{\"}\":\"\\\\\\\"{\"}],\"value\":\"AAECAwQFBgcICQ==\",\"lease\":\"7609312345678901237\",\"ignoreLease\":true} {\"lease\":7609312345678901237}";
        byte[] text = Encoding.UTF8.GetBytes(Text);
        var first = new PutRequest
        {
            Key = ByteString.CopyFromUtf8("foo"),
            Value = ByteString.CopyFrom([0, 1, 2, 3, 4, 5, 6, 7, 8, 9]),
            Lease = 7609312345678901237,
            IgnoreLease = true
        };
        for (int cut = 1; cut < text.Length; cut++)
        {
            RequestBody body = BodyOf(text.AsSpan(0, cut), isLast: false);
            var messages = new JsonMessages(body, maxBytes: 1000);
            Task<IMessage?> next = messages.NextAsync(PutRequest.Descriptor, default);
            body.Receive(text.AsSpan(cut), isLast: true);
            Assert.Equal(first, await next);
            Assert.Equal(new PutRequest { Lease = 7609312345678901237 }, await messages.NextAsync(PutRequest.Descriptor, default));
            Assert.Null(await messages.NextAsync(PutRequest.Descriptor, default));
        }
    }

    [Theory]
    [InlineData("{\"key\":\"Zm9v\\/w==\"}", "666f6fff")]
    [InlineData("{\"key\":\"-_8\"}", "fbff")]
    [InlineData("{\"key\":\"\"}", "")]
    [InlineData("{\"key\":null}", "")]
    public async Task Bytes_come_as_other_libraries_write_them(string text, string bytes)
    {
        var request = (PutRequest?)await new JsonMessages(BodyOf(Encoding.UTF8.GetBytes(text), isLast: true), maxBytes: 100)
            .NextAsync(PutRequest.Descriptor, default);
        Assert.Equal(bytes, Convert.ToHexStringLower(request!.Key.Span));
    }

    private static RequestBody BodyOf(ReadOnlySpan<byte> text, bool isLast)
    {
        RequestBody body = Limits.ClientMemoryTests.Create(new() { HeapBytes = 1 << 30 }).Open(client: null, static () => { }).TryBeginCall(0)!.Body;
        body.Receive(text, isLast);
        return body;
    }
}
