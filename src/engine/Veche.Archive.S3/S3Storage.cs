using System.Diagnostics.CodeAnalysis;
using System.Net.Sockets;
using System.Security.Cryptography;
using Amazon.Runtime;
using Amazon.S3;
using Amazon.S3.Model;

namespace Veche.Hosting.Archiving;

/// <summary>
/// An archive in a bucket of S3, or of anything that speaks its protocol. Endpoint, region and credentials come from where all tools with Amazon's library have
/// them: <c>AWS_*</c> in the environment, a profile, or the machine.
/// </summary>
internal sealed class S3Storage : IArchiveStorage, IReportsProgress
{
    private const string Scheme = ArchiveLocation.S3Scheme;
    private const int BlockBytes = 64 << 10;

    private readonly AmazonS3Client _client;
    private readonly string _bucket;
    private readonly string _folder;
    private long _progress;

    /// <param name="location">s3://BUCKET or s3://BUCKET/FOLDER.</param>
    /// <param name="environment">Has the endpoints and the credentials.</param>
    /// <exception cref="IOException">It names no bucket, an endpoint is not a URL, or there is neither an endpoint nor a region.</exception>
    public S3Storage(string location, AwsEnvironment environment)
    {
        string[] parts = location[Scheme.Length..].Split('/', 2);
        _bucket = parts[0].Length > 0 ? parts[0] : throw new IOException($"{location} names no bucket; it should be s3://BUCKET or s3://BUCKET/FOLDER");
        _folder = parts.Length > 1 && parts[1].Trim('/') is { Length: > 0 } folder ? folder + "/" : string.Empty;
        try
        {
            AmazonS3Config settings = environment.Configure(new AmazonS3Config(), "S3");

            // Servers other than Amazon's have one name for all buckets, and do not all know the newer checksums. Objects have one of their own.
            settings.ForcePathStyle = settings.ServiceURL is not null;
            settings.RequestChecksumCalculation = RequestChecksumCalculation.WHEN_REQUIRED;
            settings.ResponseChecksumValidation = ResponseChecksumValidation.WHEN_REQUIRED;
            _client = new AmazonS3Client(new RoleCredentials(environment), settings);
        }
        catch (AmazonClientException exception)
        {
            throw new IOException($"{location}: {exception.Message}", exception);
        }
    }

    public long Progress => Interlocked.Read(ref _progress);

    /// <summary><see cref="ArchiveLocation"/> finds this method by its name.</summary>
    public static IArchiveStorage Open(string location) => new S3Storage(location, AwsEnvironment.OfProcess);

    public Task<IReadOnlyList<string>> ListFoldersAsync(string prefix, CancellationToken cancellationToken) =>
        ListAsync(
            new ListObjectsV2Request { Prefix = _folder + prefix, Delimiter = "/" },
            page => page.CommonPrefixes?.Select(folder => folder[(_folder.Length + prefix.Length)..].TrimEnd('/')),
            before: null,
            cancellationToken);

    public Task<IReadOnlyList<string>> ListAsync(string prefix, string? after, string? before, CancellationToken cancellationToken) =>
        ListAsync(
            new ListObjectsV2Request { Prefix = _folder + prefix, StartAfter = after is null ? null : _folder + after },
            page => page.S3Objects?.Select(found => found.Key[_folder.Length..]),
            before,
            cancellationToken);

    public Task WriteAsync(string name, ReadOnlyMemory<byte> content, CancellationToken cancellationToken) => DoAsync(async () =>
    {
        using var stream = new MemoryStream(content.ToArray(), writable: false);
        var request = new PutObjectRequest
        {
            BucketName = _bucket,
            Key = _folder + name,
            InputStream = stream,
            UseChunkEncoding = false,
            MD5Digest = ContentMd5(content.Span),
        };
        return await _client.PutObjectAsync(request, cancellationToken).ConfigureAwait(false);
    });

    public Task<byte[]> ReadAsync(string name, CancellationToken cancellationToken) => DoAsync(async () =>
    {
        using GetObjectResponse response = await _client.GetObjectAsync(_bucket, _folder + name, cancellationToken).ConfigureAwait(false);
        using var content = new MemoryStream();
        byte[] block = new byte[BlockBytes];

        // The library's timeout ends with the headers, and its streams do not all pass a cancellation on. Closing the response ends a stalled read.
        using CancellationTokenRegistration closing = cancellationToken.Register(response.Dispose);
        while (await response.ResponseStream.ReadAsync(block, cancellationToken).ConfigureAwait(false) is > 0 and int count)
        {
            await content.WriteAsync(block.AsMemory(0, count), cancellationToken).ConfigureAwait(false);
            Interlocked.Increment(ref _progress);
        }

        return content.ToArray();
    });

    public Task DeleteAsync(string name, CancellationToken cancellationToken) =>
        DoAsync(() => _client.DeleteObjectAsync(_bucket, _folder + name, cancellationToken));

    public void Dispose() => _client.Dispose();

    /// <summary>A bucket with Object Lock refuses an upload without a checksum, and this is the one that every S3 server knows.</summary>
    [SuppressMessage("Security", "CA5351", Justification = "The protocol's checksum against damage in transit; nothing relies on it for security.")]
    private static string ContentMd5(ReadOnlySpan<byte> content) => Convert.ToBase64String(MD5.HashData(content));

    private Task<IReadOnlyList<string>> ListAsync(
        ListObjectsV2Request request, Func<ListObjectsV2Response, IEnumerable<string>?> names, string? before, CancellationToken cancellationToken) =>
        DoAsync<IReadOnlyList<string>>(async () =>
        {
            request.BucketName = _bucket;
            List<string> found = [];
            for (bool hasMore = true; hasMore;)
            {
                ListObjectsV2Response page = await _client.ListObjectsV2Async(request, cancellationToken).ConfigureAwait(false);
                string[] listed = [.. names(page) ?? []];
                int known = found.Count;
                found.AddRange(listed.TakeWhile(name => before is null || string.CompareOrdinal(name, before) < 0));
                hasMore = page.IsTruncated == true && found.Count - known == listed.Length;
                request.ContinuationToken = page.NextContinuationToken;
                Interlocked.Increment(ref _progress);
            }

            return found;
        });

    private async Task<T> DoAsync<T>(Func<Task<T>> action)
    {
        try
        {
            return await action().ConfigureAwait(false);
        }
        catch (Exception exception) when (exception is AmazonServiceException
            or AmazonClientException
            or InvalidOperationException
            or HttpRequestException
            or SocketException
            or TimeoutException
            or OperationCanceledException { InnerException: TimeoutException })
        {
            // Of a failure to get credentials, only the inner exception names the cause: the missing token file, or what STS refused.
            string cause = (exception.InnerException ?? exception).Message;
            bool hasCause = exception is AmazonS3Exception || exception.Message.Contains(cause, StringComparison.Ordinal);
            throw new IOException($"{Scheme}{_bucket}: {exception.Message}{(hasCause ? string.Empty : $" ({cause})")}", exception);
        }
    }
}
