using System.Buffers;
using System.Buffers.Binary;
using System.Net.Sockets;
using System.Text;
using Google.Protobuf;
using Microsoft.Extensions.Logging.Abstractions;
using Veche.Api;
using Veche.Server;
using Veche.Server.Http2;
using Veche.Server.Options;

namespace Veche.Fuzz;

/// <summary>
/// An input is the frames of one connection to a real member, Kestrel included. A last request must then be answered, or the connection must end with a GOAWAY
/// that names a violation by the client. A crash of the reader shows as a GOAWAY without a reason, and a hang as a timeout.
/// </summary>
internal sealed class FramesTarget : IFuzzTarget
{
    private const int LastStream = int.MaxValue;

    private readonly Lazy<UnixDomainSocketEndPoint> _member = new(StartMember);

    public static byte[] CallHeaders(string path, string contentType = "application/grpc") =>
        [0x83, 0x86, .. HeaderWriter.Block((":path", path), ("content-type", contentType), ("te", "trailers"), ("grpc-timeout", "5S"))];

    public IEnumerable<byte[]> Seeds()
    {
        var watch = new WatchRequest { CreateRequest = new WatchCreateRequest { Key = ProtobufTarget.Put.Key } };
        byte[] version = Get("/version");
        byte[] cancel = [0, 0, 0, 8];
        return
        [
            [.. Call(1, "/etcdserverpb.KV/Put", ProtobufTarget.Put), .. Call(3, "/etcdserverpb.KV/Range", ProtobufTarget.Range)],
            [.. Call(1, "/etcdserverpb.KV/Txn", ProtobufTarget.Txn, "application/grpc+proto"), .. Of(FrameType.RstStream, 0, 1, cancel)],
            [.. Call(1, "/etcdserverpb.Watch/Watch", watch, flags: 0), .. Of(FrameType.WindowUpdate, 0, 1, cancel), .. Of(FrameType.Ping, 0, 0, new byte[8])],
            [.. Call(1, "/etcdserverpb.KV/Range", ProtobufTarget.Range, flags: 0), .. Of(FrameType.Headers, 5, 1, HeaderWriter.Block(("a", "b")))],
            [.. Of(FrameType.Headers, Frame.EndStream, 1, version[..3]), .. Of(FrameType.Continuation, Frame.EndHeaders, 1, version[3..])],
            [.. Of(FrameType.Settings, 0, 0, [0, 4, 0, 0, 0, 9, 0, 1, 0, 0, 0, 0]), .. Of(FrameType.Headers, 0x2d, 1, [1, 0, 0, 0, 0, 9, .. version, 0])],
            [.. Of(FrameType.Priority, 0, 1, [0, 0, 0, 3, 1]), .. Of(FrameType.GoAway, 0, 0, new byte[8])],
        ];
    }

    public void Run(byte[] input)
    {
        using var socket = new Socket(AddressFamily.Unix, SocketType.Stream, ProtocolType.Unspecified);
        socket.Connect(_member.Value);
        (byte[] frames, bool mayCloseCleanly) = WholeFrames(input);
        byte[] last = Of(FrameType.Headers, Frame.EndHeaders | Frame.EndStream, LastStream, Get("/version"));
        socket.Send([.. Frame.Preface, .. Of(FrameType.Settings, 0, 0, []), .. frames, .. last], SocketFlags.None, out _);

        using var stream = new NetworkStream(socket);
        byte[] header = new byte[Frame.HeaderBytes];
        while (true)
        {
            stream.ReadExactly(header);
            byte[] payload = new byte[BinaryPrimitives.ReadInt32BigEndian(header) >>> 8];
            stream.ReadExactly(payload);
            if ((FrameType)header[3] == FrameType.GoAway)
            {
                string reason = Encoding.ASCII.GetString(payload.AsSpan(8));
                bool isClientsFault = reason.Length == 0 ? mayCloseCleanly : !reason.StartsWith(Violation.FallbackFailed(default).Reason, StringComparison.Ordinal);
                if (!isClientsFault)
                {
                    throw new InvalidOperationException($"GOAWAY {payload[7]}: {reason}");
                }

                return;
            }

            if (Frame.Read31Bits(header.AsSpan(5)) == LastStream)
            {
                return;
            }
        }
    }

    /// <summary>The input without an incomplete last frame, which would swallow the last request; and whether it has a GOAWAY.</summary>
    private static (byte[] Frames, bool HasGoAway) WholeFrames(byte[] input)
    {
        var rest = new ReadOnlySequence<byte>(input, 0, Math.Min(input.Length, 64 << 10));
        long length = rest.Length;
        byte[] scratch = [];
        bool hasGoAway = false;
        try
        {
            while (Frame.TryRead(ref rest, ref scratch, out Frame frame, out _))
            {
                hasGoAway |= frame.Type == FrameType.GoAway;
            }

            return (input[..(int)(length - rest.Length)], hasGoAway);
        }
        catch (Http2Exception)
        {
            return (input[..(int)length], hasGoAway);
        }
    }

    private static byte[] Get(string path) => [0x82, 0x86, .. HeaderWriter.Block((":path", path))];

    private static byte[] Call(int streamId, string path, IMessage request, string contentType = "application/grpc", byte flags = Frame.EndStream) =>
    [
        .. Of(FrameType.Headers, Frame.EndHeaders, streamId, CallHeaders(path, contentType)),
        .. Of(FrameType.Data, flags, streamId, [0, 0, 0, 0, (byte)request.CalculateSize(), .. request.ToByteArray()]),
    ];

    private static byte[] Of(FrameType type, byte flags, int streamId, byte[] payload)
    {
        byte[] frame = [.. new byte[Frame.HeaderBytes], .. payload];
        new Frame(payload.Length, type, flags, streamId).Write(frame);
        return frame;
    }

    /// <summary>It lives as long as the process. Instrumented code must not run before the fuzzer has begun, hence the lazy start.</summary>
    private static UnixDomainSocketEndPoint StartMember()
    {
        string path = Path.Combine(Directory.CreateTempSubdirectory("veche-fuzz-").FullName, "client.sock");
        var options = new ServerOptions
        {
            Memory = true,
            ListenClientUrls = [new Uri($"unix://{path}")],
            ListenPeerUrls = [new Uri("http://127.0.0.1:0")],
        };
        VecheServer.StartAsync(options, NullLoggerFactory.Instance).GetAwaiter().GetResult();
        return new UnixDomainSocketEndPoint(path);
    }
}
