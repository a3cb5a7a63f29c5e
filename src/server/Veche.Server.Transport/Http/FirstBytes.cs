using System.Buffers;
using System.IO.Pipelines;
using Microsoft.AspNetCore.Connections;
using Microsoft.AspNetCore.Connections.Features;
using Veche.Hosting;

namespace Veche.Server.Http;

/// <summary>What a connection begins with, which says what is spoken on it.</summary>
internal static class FirstBytes
{
    /// <summary>Waits for as much as the judgement needs, and leaves it all to be read again. False when the connection ends before.</summary>
    /// <param name="connection">The connection. It is closed when nothing comes, or the server stops: Kestrel sees to that only from when it is
    /// handed the connection.</param>
    /// <param name="patience">How long a client may take.</param>
    /// <param name="judge">Null while there is too little to tell.</param>
    public static async Task<bool> JudgeAsync(ConnectionContext connection, TimeSpan patience, Func<ReadOnlySequence<byte>, bool?> judge)
    {
        PipeReader input = connection.Transport.Input;
        using Deadline silent = MemberClock.System.Limit(
            patience,
            connection.ConnectionClosed,
            connection.Features.Get<IConnectionLifetimeNotificationFeature>()?.ConnectionClosedRequested ?? CancellationToken.None);
        try
        {
            while (true)
            {
                ReadResult read = await input.ReadAsync(silent.Token).ConfigureAwait(false);
                bool? verdict = judge(read.Buffer);
                if (verdict is not null || read.IsCompleted)
                {
                    input.AdvanceTo(read.Buffer.Start);
                    return verdict ?? false;
                }

                input.AdvanceTo(read.Buffer.Start, read.Buffer.End);
            }
        }
        catch (Exception exception) when (exception is OperationCanceledException or ConnectionAbortedException or ConnectionResetException or IOException)
        {
            connection.Abort();
            return false;
        }
    }
}
