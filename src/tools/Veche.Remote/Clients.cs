using Google.Protobuf;
using Grpc.Core;
using Veche.Api;
using Veche.Client;

namespace Veche.Remote;

/// <summary>The .NET client, for commands that hold something or write much: it keeps leases alive and goes on at other members.</summary>
internal static class Clients
{
    public static VecheClient Open(ConnectionSettings settings) => new(new VecheClientOptions
    {
        Endpoints = settings.Endpoints,
        Timeout = settings.Timeout,
        ConnectTimeout = Channels.Stretch(TimeSpan.FromSeconds(1), settings),
        PingTimeout = Channels.PingTimeout(settings),
        User = settings.User,
        Password = settings.User is null ? null : settings.Password.Reveal(),
        Tls = Channels.Tls(settings),
    });

    /// <summary>For one call or one watch: the endpoints are tried in their order, and no budget or circuit breaker has other calls to protect.</summary>
    public static VecheClientOptions ForOneCall(ConnectionSettings settings) => new()
    {
        Endpoints = settings.Endpoints,
        Timeout = settings.Timeout,
        AttemptTimeout = settings.Timeout / settings.Endpoints.Count,
        MaxRetryDelay = TimeSpan.FromMilliseconds(200),
        RetryBudget = 1_000_000,
        BreakMinimumCalls = int.MaxValue,
        PreferLeader = false,
        User = settings.User,
        Password = settings.User is null ? null : settings.Password.Reveal(),
        CreateHandler = _ => Channels.NewHandler(settings),
    };

    /// <summary>Failures in the words and with the codes of the other commands.</summary>
    public static CommandFailedException Explain(VecheException exception, ConnectionSettings settings) => exception switch
    {
        VecheRefusedException refused =>
            Advice.Of(new RpcException(new Grpc.Core.Status(refused.Code, refused.Message)), Need.Root, string.Join(',', settings.Endpoints), settings.User),
        VecheUnavailableException => new CommandFailedException(ExitCode.Unreachable, exception.Message),
        VecheOutcomeUnknownException => new CommandFailedException(ExitCode.OutcomeUnknown, exception.Message),
        _ => new CommandFailedException(ExitCode.Refused, exception.Message),
    };

    public static KeyValue ToKeyValue(Item item) => new()
    {
        Key = ByteString.CopyFrom(item.Key.Memory.Span),
        Value = ByteString.CopyFrom(item.Value.Memory.Span),
        CreateRevision = item.CreateRevision,
        ModRevision = item.ModRevision,
        Version = item.Version,
        Lease = item.Lease,
    };
}
