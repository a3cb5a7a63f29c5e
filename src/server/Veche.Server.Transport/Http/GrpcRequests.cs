using Microsoft.AspNetCore.Http;

namespace Veche.Server.Http;

/// <summary>Tells gRPC calls from other HTTP requests.</summary>
internal static class GrpcRequests
{
    /// <summary>
    /// Whether a request can reach nothing but a gRPC service. A client chooses its content type freely, so the path counts too: only gRPC's paths
    /// (<c>/package.Service/Method</c>) have a dot in their first segment.
    /// </summary>
    public static bool IsGrpc(HttpRequest request) =>
        HttpProtocol.IsHttp2(request.Protocol)
        && request.ContentType?.StartsWith("application/grpc", StringComparison.OrdinalIgnoreCase) == true
        && HasServicePath(request.Path);

    private static bool HasServicePath(PathString path)
    {
        ReadOnlySpan<char> segments = path.Value.AsSpan().TrimStart('/');
        int end = segments.IndexOfAny('.', '/');
        return end > 0 && segments[end] == '.';
    }
}
