using Grpc.Core;
using Veche.Api;
using Veche.Hosting;

namespace Veche.Server.Standby;

/// <summary>Receives a snapshot from a member of etcd or Veche. It may take any time, as long as bytes keep arriving.</summary>
internal static class SnapshotDownload
{
    /// <summary>A member sizes its snapshot before it sends the first byte, which takes minutes for the largest stores.</summary>
    private static readonly TimeSpan MaxSilence = TimeSpan.FromMinutes(10);

    /// <summary>Replaces the content of a file, and returns its length.</summary>
    /// <exception cref="RpcException">The call failed.</exception>
    /// <exception cref="SourceException">The file cannot be written.</exception>
    public static async Task<long> RunAsync(CallInvoker member, CallOptions options, Stream destination, Action<long, long> progress)
    {
        using Deadline silence = MemberClock.System.Limit(MaxSilence, options.CancellationToken);
        using AsyncServerStreamingCall<SnapshotResponse> call =
            new Maintenance.MaintenanceClient(member).Snapshot(new SnapshotRequest(), options.WithCancellationToken(silence.Token));
        try
        {
            destination.SetLength(0);
            for (; await call.ResponseStream.MoveNext(silence.Token).ConfigureAwait(false); silence.Restart(MaxSilence))
            {
                await destination.WriteAsync(call.ResponseStream.Current.Blob.Memory, silence.Token).ConfigureAwait(false);
                progress(destination.Position, destination.Position + (long)call.ResponseStream.Current.RemainingBytes);
            }

            await destination.FlushAsync(silence.Token).ConfigureAwait(false);
            return destination.Position;
        }
        catch (IOException exception)
        {
            throw new SourceException($"cannot store the source's snapshot beside the data: {exception.Message}", exception);
        }
    }
}
