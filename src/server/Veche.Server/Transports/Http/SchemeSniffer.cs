using System.Buffers;
using Microsoft.AspNetCore.Connections;
using Microsoft.AspNetCore.Server.Kestrel.Core;

namespace Veche.Server.Http;

/// <summary>http and https on one port, as etcd has it: a connection that begins like a TLS handshake is one.</summary>
internal static class SchemeSniffer
{
    private const byte TlsHandshakeRecord = 0x16;

    public static void UseHttpsWhenAsked(this ListenOptions listen, Action useHttps)
    {
        // Each Use wraps what is added after it, and is handed that when all have been added: the one after UseHttps tells the one before it the way around.
        ConnectionDelegate? withoutTls = null;
        listen.Use(next => async connection =>
        {
            ConnectionDelegate way = await FirstBytes.JudgeAsync(
                connection, listen.KestrelServerOptions.Limits.KeepAliveTimeout, BeginsWithHandshake).ConfigureAwait(false)
                ? next
                : withoutTls!;
            await way(connection).ConfigureAwait(false);
        });
        useHttps();
        listen.Use(next =>
        {
            withoutTls = next;
            return next;
        });
    }

    private static bool? BeginsWithHandshake(ReadOnlySequence<byte> buffer) => buffer.IsEmpty ? null : buffer.FirstSpan[0] == TlsHandshakeRecord;
}
