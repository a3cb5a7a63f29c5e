using Google.Protobuf;
using Google.Protobuf.Collections;
using Grpc.Core;
using Veche.Api;

namespace Veche.Proxy.Calls;

/// <summary>The part of the keys that clients of the proxy see (<c>--namespace</c>): a prefix before what they name, and off what they are told.</summary>
internal sealed class KeySpace(string prefix)
{
    private readonly ByteString _prefix = ByteString.CopyFromUtf8(prefix);
    private readonly ByteString _end = EndOf(ByteString.CopyFromUtf8(prefix));

    public bool IsWhole => _prefix.IsEmpty;

    public ByteString Inside(ByteString key) => IsWhole ? key : ByteString.CopyFrom([.. _prefix.Span, .. key.Span]);

    /// <summary>A range that goes to the end of all keys ends with the prefix instead.</summary>
    public ByteString EndInside(ByteString end) => IsWhole || end.IsEmpty ? end
        : end.Length == 1 && end[0] == 0 ? _end
        : Inside(end);

    public ByteString Outside(ByteString key) => IsIn(key) ? ByteString.CopyFrom(key.Span[_prefix.Length..]) : key;

    public bool IsIn(ByteString key) => key.Span.StartsWith(_prefix.Span);

    public void Show(KeyValue? found)
    {
        if (found is not null && !IsWhole)
        {
            found.Key = Outside(found.Key);
        }
    }

    public void Show(RepeatedField<KeyValue> found)
    {
        foreach (KeyValue one in found)
        {
            Show(one);
        }
    }

    /// <exception cref="RpcException">There is no key: with the prefix before it, the member could not see that any more.</exception>
    public static ByteString Require(ByteString key) =>
        key.IsEmpty ? throw new RpcException(new Status(StatusCode.InvalidArgument, "etcdserver: key is not provided")) : key;

    /// <summary>The first key after all that begin with the prefix; a zero byte when there is none.</summary>
    private static ByteString EndOf(ByteString prefix)
    {
        byte[] end = prefix.Span.TrimEnd((byte)0xff).ToArray();
        if (end.Length == 0)
        {
            return ByteString.CopyFrom(0);
        }

        end[^1]++;
        return ByteString.CopyFrom(end);
    }
}
