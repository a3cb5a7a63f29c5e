using Grpc.Core;
using Veche.Api;

namespace Veche.Client.Tests;

/// <summary>The logins of a <see cref="FakeMember"/>. The tokens are "1", "2" and so on.</summary>
internal sealed class FakeLogins : Auth.AuthBase
{
    private int _count;

    public bool IsEnabled { get; set; } = true;

    public int Count => _count;

    public override Task<AuthenticateResponse> Authenticate(AuthenticateRequest request, ServerCallContext context) => IsEnabled
        ? Task.FromResult(new AuthenticateResponse { Token = $"{Interlocked.Increment(ref _count)}" })
        : throw new RpcException(new Status(StatusCode.FailedPrecondition, "etcdserver: authentication is not enabled"));
}
