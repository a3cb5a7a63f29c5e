using System.Reflection;
using Google.Protobuf;
using Veche.Api;
using Veche.Server.Http2;
using Veche.Server.Tests.Direct;
using Veche.Server.Tests.Limits;

namespace Veche.Server.Tests.Http2;

/// <summary>Every protocol error, on a connection that also carries a watch: a connection error closes the socket, and a stream error leaves the watch alone.</summary>
public sealed class ProtocolErrorTests(ProtocolErrorTests.Member member) : IClassFixture<ProtocolErrorTests.Member>
{
    private const string Range = "/etcdserverpb.KV/Range";
    private const string Put = "/etcdserverpb.KV/Put";

    /// <summary>Frames that follow a watch on stream 5.</summary>
    public static TheoryData<string, string> ConnectionErrors => new()
    {
        { nameof(Violation.FrameTooLarge), "004001 00 00 00000005" },
        { nameof(Violation.FieldBlockInterrupted), "000001 01 01 00000007 82 000000 04 00 00000000" },
        { nameof(Violation.FieldBlockInterrupted), "000001 01 01 00000007 82 000001 09 04 00000009 86" },
        { nameof(Violation.DataOnIdleStream), "000000 00 01 00000007" },
        { nameof(Violation.DataOnIdleStream), "000000 00 01 00000002" },
        { nameof(Violation.WindowUpdateOnIdleStream), "000004 08 00 00000007 00000001" },
        { nameof(Violation.EvenStreamId), "000001 01 05 00000008 82" },
        { nameof(Violation.StreamIdReused), "000003 01 05 00000003 828684" },
        { nameof(Violation.DataWithoutStream), "000000 00 00 00000000" },
        { nameof(Violation.PaddingTooLong), "000001 01 0d 00000007 09" },
        { nameof(Violation.PaddingTooLong), "000000 01 0d 00000007" },
        { nameof(Violation.PaddingTooLong), "000001 00 08 00000005 01" },
        { nameof(Violation.HeadersWithoutStream), "000001 01 05 00000000 82" },
        { nameof(Violation.PriorityWithoutStream), "000005 02 00 00000000 0000000100" },
        { nameof(Violation.PriorityLength), "000001 02 00 00000007 00" },
        { nameof(Violation.SelfDependency), "000005 02 00 00000007 0000000700" },
        { nameof(Violation.ResetWithoutStream), "000004 03 00 00000000 00000008" },
        { nameof(Violation.ResetLength), "000001 03 00 00000005 00" },
        { nameof(Violation.SettingsOnStream), "000000 04 00 00000001" },
        { nameof(Violation.SettingsLength), "000001 04 00 00000000 00" },
        { nameof(Violation.SettingsAckWithPayload), "000006 04 01 00000000 000400000000" },
        { nameof(Violation.InvalidEnablePush), "000006 04 00 00000000 000200000002" },
        { nameof(Violation.InvalidInitialWindow), "000006 04 00 00000000 000480000000" },
        { nameof(Violation.InvalidMaxFrameSize), "000006 04 00 00000000 000500003fff" },
        { nameof(Violation.InvalidMaxFrameSize), "000006 04 00 00000000 000501000000" },
        { nameof(Violation.PingOnStream), "000008 06 00 00000001 0000000000000000" },
        { nameof(Violation.PingLength), "000005 06 00 00000000 0000000000" },
        { nameof(Violation.GoAwayOnStream), "000008 07 00 00000001 0000000000000000" },
        { nameof(Violation.GoAwayLength), "000001 07 00 00000000 00" },
        { nameof(Violation.WindowUpdateLength), "000001 08 00 00000000 00" },
        { nameof(Violation.ZeroConnectionIncrement), "000004 08 00 00000000 00000000" },
        { nameof(Violation.ConnectionWindowOverflow), "000004 08 00 00000000 7fffffff" },
        { nameof(Violation.SettingsOverflowWindow), "000004 08 00 00000005 70000000 000006 04 00 00000000 000470000000" },
        { nameof(Violation.UnexpectedContinuation), "000001 09 04 00000007 82" },
        { nameof(Violation.PushPromise), "000004 05 04 00000005 00000002" },
        { nameof(Violation.UnknownIndex), "000001 01 05 00000007 80" },
    };

    /// <summary>Frames that follow the headers of a call on stream 7, and the code that the call is reset with.</summary>
    public static TheoryData<string, string, int> StreamErrors => new()
    {
        { "PRIORITY of a wrong length", "000001 02 00 00000007 00", (int)Http2Error.FrameSizeError },
        { "a dependency on itself", "000005 02 00 00000007 0000000700", (int)Http2Error.ProtocolError },
        { "an increment of 0", "000004 08 00 00000007 00000000", (int)Http2Error.ProtocolError },
        { "a window that overflows", "000004 08 00 00000007 7fffffff", (int)Http2Error.FlowControlError },
        { "trailers without END_STREAM", "000005 01 04 00000007 0001610162", (int)Http2Error.ProtocolError },
        { "a pseudo-header in trailers", "000001 01 05 00000007 83", (int)Http2Error.ProtocolError },
        { "upper case in trailers", "000005 01 05 00000007 0001410162", (int)Http2Error.ProtocolError },
        { "DATA after a reset", "000004 03 00 00000007 00000008 000001 00 00 00000007 00", (int)Http2Error.StreamClosed },
    };

    /// <summary>A field that is added to the headers of a call.</summary>
    public static TheoryData<string, string, string> MalformedFields => new()
    {
        { nameof(Violation.InvalidFieldName), "Upper", "a" },
        { nameof(Violation.InvalidFieldName), "", "a" },
        { nameof(Violation.InvalidFieldName), "a b", "a" },
        { nameof(Violation.InvalidFieldName), "\u00e9", "a" },
        { nameof(Violation.InvalidFieldValue), "a", "line\nbreak" },
        { nameof(Violation.InvalidFieldValue), "a", "nul\0" },
        { nameof(Violation.ConnectionSpecificField), "connection", "close" },
        { nameof(Violation.ConnectionSpecificField), "te", "gzip" },
        { nameof(Violation.InvalidContentLength), "content-length", "-1" },
        { nameof(Violation.InvalidContentLength), "content-length", "99999999999999999999" },
        { nameof(Violation.LatePseudoHeader), ":path", "/" },
    };

    [Theory]
    [MemberData(nameof(ConnectionErrors))]
    public void A_connection_error_is_named_in_GOAWAY_and_the_socket_is_closed(string violation, string frames)
    {
        using var watching = new Watching(member.Address);
        watching.Client.WriteRaw(Hex(frames));
        Assert.Equal((Named(violation).Error, Named(violation).ToString()), watching.Client.ReadGoAway());
        watching.Client.ReadToEnd();
    }

    [Fact]
    public void The_first_frame_must_be_SETTINGS()
    {
        using var client = new FramedClient(member.Address);
        client.Write(FrameType.Ping, 0, 0, new byte[8]);
        Assert.Equal(Violation.SettingsNotFirst.ToString(), client.ReadGoAway().Reason);
    }

    [Theory]
    [MemberData(nameof(StreamErrors))]
    public void A_stream_error_ends_only_its_call(string what, string frames, int error)
    {
        foreach (string contentType in new[] { TwoWays.Direct, TwoWays.Ordinary })
        {
            using var watching = new Watching(member.Address);
            FramedClient.Answer call = watching.Client.Open(7, HeaderWriter.Block(FramedClient.CallHeaders(Range, contentType)));
            watching.Client.WriteRaw(Hex(frames));
            watching.AssertGoesOn();
            Assert.True(call.Reset == (Http2Error)error, $"{what}, {contentType}: {call.Reset}");
        }
    }

    [Theory]
    [InlineData("000001 00 00 00000007 00")]
    [InlineData("000005 01 05 00000007 0001610162")]
    public void A_frame_after_END_STREAM_ends_only_its_call(string frame)
    {
        using var watching = new Watching(member.Address);
        FramedClient.Answer other = watching.Client.Call(7, "/etcdserverpb.Watch/Watch", new WatchRequest(), isLast: true);
        watching.Client.WriteRaw(Hex(frame));
        watching.AssertGoesOn();
        Assert.Equal(Http2Error.StreamClosed, other.Reset);
    }

    [Theory]
    [MemberData(nameof(MalformedFields))]
    public void A_malformed_request_ends_only_its_call(string violation, string name, string value)
    {
        byte[] block = HeaderWriter.Block([.. FramedClient.CallHeaders(Range), (name, value)]);
        Assert.Same(Named(violation), FieldRules.CheckHeaders([.. Decode(block)]));
        using var watching = new Watching(member.Address);
        FramedClient.Answer call = watching.Client.Open(7, block);
        watching.Client.WriteData(7, TwoWays.Framed(new RangeRequest { Key = B("a") }), isLast: true);
        watching.AssertGoesOn();
        Assert.Equal(Http2Error.ProtocolError, call.Reset);
    }

    [Theory]
    [InlineData(nameof(Violation.UnknownPseudoHeader), "88 828684")]
    [InlineData(nameof(Violation.RepeatedPseudoHeader), "82 828684")]
    [InlineData(nameof(Violation.MissingPseudoHeader), "8286")]
    [InlineData(nameof(Violation.MissingPseudoHeader), "8286 0400")]
    [InlineData(nameof(Violation.InvalidContentLength), "828684 0f0d0130 0f0d0130")]
    public void Pseudo_headers_and_the_length_come_exactly_once(string violation, string block) =>
        Assert.Same(Named(violation), FieldRules.CheckHeaders([.. Decode(Hex(block))]));

    /// <summary>Kestrel closes its connection for many odd headers. Whatever the front lets through must not be one of them.</summary>
    [Fact]
    public void No_headers_cost_the_connection()
    {
        string[] names = [":method", ":scheme", ":path", ":authority", ":protocol", "host", "content-length", "content-type", "te", "cookie", "expect",
            "transfer-encoding", "upgrade", "keep-alive", "grpc-timeout", "grpc-encoding", "a-bin", "token", "a", "x!#"];
        string[] values = ["", " ", "0", "5", "+5", "a", "\u00ff\u00fe", "\u0001", "\u007f", "/", "*", "/%00", "/%ff", "/a b", "/../..", "//", "CONNECT", "OPTIONS", "HEAD",
            "trailers", "chunked", "100-continue", "1n", "9999999999H", "[::", new string('a', 9000), "/" + new string('a', 9000)];
        var random = new Random(1);
        using var watching = new Watching(member.Address);
        watching.Client.AddWindow(0, 1 << 30);
        List<FramedClient.Answer> calls = [];
        for (int id = 7; id < 3000; id += 2)
        {
            List<(string Name, string Value)> fields = [.. FramedClient.CallHeaders(random.Next(2) == 0 ? Range : "/version")];
            for (int changes = random.Next(1, 4); changes > 0; changes--)
            {
                (string Name, string Value) field = (names[random.Next(names.Length)], values[random.Next(values.Length)]);
                int known = fields.FindIndex(other => other.Name == field.Name);
                if (known >= 0 && random.Next(4) > 0)
                {
                    fields[known] = field;
                }
                else
                {
                    fields.AddRange(Enumerable.Repeat(field, random.Next(20) == 0 && field.Value.Length < 100 ? 300 : 1));
                }
            }

            calls.Add(watching.Client.Open(id, HeaderWriter.Block(fields), isLast: true));
        }

        watching.Client.ReadUntil(() => calls.TrueForAll(static call => call.HasEnded));
        watching.AssertGoesOn();
    }

    /// <summary>gRPC's C core, up to 1.70, resets a call that is cancelled before its HEADERS were sent.</summary>
    [Fact]
    public void A_reset_of_a_stream_that_was_never_opened_is_ignored()
    {
        using var watching = new Watching(member.Address);
        watching.Client.Write(FrameType.RstStream, 9, (int)Http2Error.Cancel);
        FramedClient.Answer earlier = watching.Client.Call(7, Range, new RangeRequest { Key = B("a") });
        watching.Client.ReadUntil(() => earlier.HasEnded);
        Assert.Equal("0", earlier.GrpcStatus);
        watching.AssertGoesOn();
    }

    [Theory]
    [InlineData(1, 32_000, "0")]
    [InlineData(1, 33_000, "8")]
    [InlineData(1, 70_000, "8")]
    [InlineData(1, 3_000_000, "8")]
    [InlineData(500, 1, "0")]
    [InlineData(5000, 1, "8")]
    public void Metadata_beyond_the_limit_ends_only_its_call(int fields, int bytes, string status)
    {
        using var watching = new Watching(member.Address);
        (string, string)[] metadata = [.. Enumerable.Range(0, fields).Select(i => ($"m{i}", new string('a', bytes)))];
        FramedClient.Answer call = watching.Client.Open(7, HeaderWriter.Block([.. FramedClient.CallHeaders(Range), .. metadata]));
        watching.Client.WriteData(7, TwoWays.Framed(new RangeRequest { Key = B("a") }), isLast: true);
        FramedClient.Answer page = watching.Client.Open(9, [.. FramedClient.Get("/version"), .. HeaderWriter.Block(metadata)], isLast: true);
        watching.Client.ReadUntil(() => call.HasEnded && page.HasEnded);
        Assert.Equal((status, status == "0" ? "200" : "431"), (call.GrpcStatus, page.Headers[":status"]));
        watching.AssertGoesOn();
    }

    [Fact]
    public void Headers_without_an_end_cost_the_connection()
    {
        using var watching = new Watching(member.Address);
        watching.Client.Open(7, new byte[FieldBlockBuffer.MaxBytes + 1]);
        Assert.Equal(Violation.FieldBlockTooLarge.ToString(), watching.Client.ReadGoAway().Reason);
    }

    [Theory]
    [InlineData(TwoWays.Direct)]
    [InlineData(TwoWays.Ordinary)]
    public void Trailers_end_a_request(string contentType)
    {
        using var watching = new Watching(member.Address);
        FramedClient.Answer call = watching.Client.Call(7, Range, new RangeRequest { Key = B("a") }, contentType, isLast: false);
        watching.Client.Write(FrameType.Headers, Frame.EndHeaders | Frame.EndStream, 7, HeaderWriter.Block(("a", "b")));
        watching.Client.ReadUntil(() => call.HasEnded);
        Assert.Equal("0", call.GrpcStatus);
    }

    /// <summary>nghttp2 and Netty fail without it (RFC 9113, 4.3.1).</summary>
    [Theory]
    [InlineData(TwoWays.Direct)]
    [InlineData(TwoWays.Ordinary)]
    public void A_smaller_header_table_is_confirmed_in_the_next_field_block(string contentType)
    {
        using var client = new FramedClient(member.Address);
        client.WriteRaw(Hex("000006 04 00 00000000 000100000400"));
        FramedClient.Answer call = client.Call(1, Range, new RangeRequest { Key = B("a") }, contentType);
        List<bool> beginsWithUpdate = [];
        while (!call.IsOver)
        {
            if (Assert.NotNull(client.Read()) is ({ Type: FrameType.Headers }, byte[] block))
            {
                beginsWithUpdate.Add(block[0] == 0x20);
            }
        }

        Assert.Equal([true, false], beginsWithUpdate);
    }

    [Fact]
    public async Task A_client_that_leaves_with_calls_open_leaves_nothing_behind()
    {
        await using VecheServer server = await QuickServer.StartAsync();
        long idle = await MemberMetrics.HeldBytesAsync(server);
        using (var watching = new Watching(server.ClientAddresses[0]))
        {
            watching.Client.Call(7, Put, new PutRequest { Key = B("a") }, isLast: false);
            watching.Client.Ping();
            Assert.True(await MemberMetrics.HeldBytesAsync(server) > idle);
        }

        await UntilAsync(async () => await MemberMetrics.HeldBytesAsync(server) == idle);
    }

    internal static Violation Named(string name) => (Violation)typeof(Violation).GetField(name, BindingFlags.Public | BindingFlags.Static)!.GetValue(null)!;

    internal static byte[] Hex(string frames) => Convert.FromHexString(frames.Replace(" ", string.Empty, StringComparison.Ordinal));

    private static List<HeaderField> Decode(byte[] block)
    {
        List<HeaderField> fields = [];
        new HeaderDecoder().Read(block, fields);
        return fields;
    }

    public sealed class Member : IAsyncLifetime
    {
        private VecheServer _server = null!;

        public string Address => _server.ClientAddresses[0];

        public async ValueTask InitializeAsync() => _server = await QuickServer.StartAsync();

        public async ValueTask DisposeAsync() => await _server.DisposeAsync();
    }

    /// <summary>A connection with a watch on stream 5.</summary>
    private sealed class Watching : IDisposable
    {
        private readonly ByteString _key = ByteString.CopyFrom(Guid.NewGuid().ToByteArray());
        private readonly FramedClient.Answer _watch;

        public Watching(string address)
        {
            Client = new FramedClient(address);
            Client.Write(FrameType.Settings, 0, 0, default);
            _watch = Client.Call(5, "/etcdserverpb.Watch/Watch", new WatchRequest { CreateRequest = new WatchCreateRequest { Key = _key } }, isLast: false);
            Client.ReadUntil(() => _watch.Body.Count > 0);
        }

        public FramedClient Client { get; }

        public void AssertGoesOn()
        {
            int before = _watch.Body.Count;
            FramedClient.Answer put = Client.Call(100_001, Put, new PutRequest { Key = _key }, TwoWays.Ordinary);
            Client.ReadUntil(() => put.HasEnded && (_watch.Body.Count > before || _watch.HasEnded));
            Assert.Equal(("0", false), (put.GrpcStatus, _watch.HasEnded));
        }

        public void Dispose() => Client.Dispose();
    }
}
