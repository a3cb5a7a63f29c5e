using System.Buffers;
using Google.Protobuf;
using Google.Protobuf.Reflection;
using Grpc.Core;
using Veche.Server.Http;

namespace Veche.Server.Gateway;

/// <summary>Messages one after the other, as they come as JSON in the body of a request.</summary>
internal sealed class JsonMessages(RequestBody body, long maxBytes)
{
    /// <summary>True once a message was read: what goes wrong from then on is the call's.</summary>
    public bool HasRead { get; private set; }

    /// <summary>The next one; null at the end of the body.</summary>
    /// <param name="descriptor">What kind of message it is.</param>
    /// <param name="cancellationToken">Ends the waiting for it.</param>
    /// <exception cref="RpcException">It is no such message, or too long.</exception>
    public async Task<IMessage?> NextAsync(MessageDescriptor descriptor, CancellationToken cancellationToken)
    {
        JsonTextEnd end = default;
        for (int seen = 0; ;)
        {
            if (await body.WaitAsync(seen + 1, cancellationToken).ConfigureAwait(false) == seen)
            {
                return seen == 0 ? null : throw Refused("unexpected EOF");
            }

            ReadOnlySpan<byte> part = body.Peek(seen);
            if (seen == 0 && part[0] != (byte)'{')
            {
                // Space before a text is dropped at once, or a body of nothing else would be kept without a limit.
                int space = part.IndexOfAnyExcept(" \t\r\n"u8);
                body.Skip(space == 0 ? throw Refused($"a request must be a JSON object, but this one begins with '{(char)part[0]}'") : space < 0 ? part.Length : space);
                continue;
            }

            int last = end.FindIn(part);
            seen += last > 0 ? last : part.Length;
            if (seen > maxBytes)
            {
                throw Refused("etcdserver: request is too large");
            }

            if (last > 0)
            {
                IMessage message = JsonToMessage.Read(new ReadOnlySequence<byte>(await body.TakeAsync(seen, cancellationToken).ConfigureAwait(false)), descriptor);
                HasRead = true;
                return message;
            }
        }
    }

    private static RpcException Refused(string why) => new(new Status(StatusCode.InvalidArgument, why));
}
