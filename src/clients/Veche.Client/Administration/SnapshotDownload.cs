using System.Security.Cryptography;
using Google.Protobuf;
using Grpc.Core;
using Veche.Api;

namespace Veche.Client;

/// <summary>Receives a snapshot: the database in pieces, then one message with its SHA-256.</summary>
internal sealed class SnapshotDownload(TimeSpan idleTimeout, TimeProvider time, bool allowsStale) : IDisposable
{
    private AsyncServerStreamingCall<SnapshotResponse>? _call;

    /// <summary>
    /// A linearizable read, after which the member has every acknowledged write. A member that is cut off refuses it, and so does a standby, whereas both
    /// would send a snapshot.
    /// </summary>
    public static AsyncUnaryCall<RangeResponse> Confirm(CallInvoker member, CallOptions options)
    {
        Metadata headers = [.. options.Headers?.Where(static header => header.Key != MetadataNames.ReadConcern) ?? [], new(MetadataNames.ReadConcern, "linearizable")];
        return new KV.KVClient(member).RangeAsync(new RangeRequest { Key = ByteString.CopyFrom(0), CountOnly = true }, options.WithHeaders(headers));
    }

    /// <summary>One attempt, up to the first piece. The stream has no deadline, because its length depends on the data.</summary>
    public async Task<(bool Answer, Metadata Trailers)> OpenAsync(CallInvoker member, CallOptions options)
    {
        Dispose();
        if (!allowsStale)
        {
            await Confirm(member, options).ConfigureAwait(false);
        }

        _call = new Maintenance.MaintenanceClient(member).Snapshot(new SnapshotRequest(), options.Headers);
        return await MoveNextAsync(options.CancellationToken).ConfigureAwait(false)
            ? (true, [])
            : throw new RpcException(new Status(StatusCode.Unavailable, "the stream ended without a response"));
    }

    public async Task<long> CopyToAsync(Stream destination, IProgress<long>? progress, CancellationToken cancellationToken)
    {
        using var hash = IncrementalHash.CreateHash(HashAlgorithmName.SHA256);
        ByteString last = ByteString.Empty;
        long written = 0;
        try
        {
            do
            {
                hash.AppendData(last.Span);
                last = _call!.ResponseStream.Current.Blob;
                await destination.WriteAsync(last.Memory, cancellationToken).ConfigureAwait(false);
                written += last.Length;
                progress?.Report(written);
            }
            while (await MoveNextAsync(cancellationToken).ConfigureAwait(false));
        }
        catch (RpcException exception)
        {
            cancellationToken.ThrowIfCancellationRequested();
            throw new VecheUnavailableException(
                $"the snapshot broke off after {written} bytes; discard them and try again: {exception.Status.Detail}", exception);
        }

        // The member may have restarted since the read.
        if (!allowsStale && MetadataCheck.WarningsOf(_call.GetTrailers()) is { } warning)
        {
            throw new VecheUnavailableException($"{warning}; discard it and try again");
        }

        return last.Span.SequenceEqual(hash.GetHashAndReset())
            ? written
            : throw new VecheException($"the snapshot of {written} bytes does not match its checksum; discard it and try again");
    }

    public void Dispose() => _call?.Dispose();

    private async Task<bool> MoveNextAsync(CancellationToken cancellationToken)
    {
        try
        {
            return await _call!.ResponseStream.MoveNext(cancellationToken).WaitAsync(idleTimeout, time, CancellationToken.None).ConfigureAwait(false);
        }
        catch (TimeoutException)
        {
            throw new RpcException(new Status(StatusCode.DeadlineExceeded, $"the member sent nothing for {idleTimeout}"));
        }
    }
}
