using Grpc.Core;
using Veche.Api;
using Veche.Server.Auth;
using Veche.Server.Http;
using Veche.Server.Integrity;
using Veche.Server.Locks;
using Veche.Server.Standby;

namespace Veche.Server.Services;

/// <summary>The checks that every call passes before its method, whether it comes through the HTTP/2 front, Kestrel or the JSON gateway.</summary>
internal sealed class CallGuards(
    CallCounter counter, QuarantineGate quarantine, AvailabilityGate availability, AuthGate auth, RoleGate role, StandbyGate standby, QueueCleanup locks)
{
    public UnaryServerMethod<TRequest, TResponse> Before<TRequest, TResponse>(UnaryServerMethod<TRequest, TResponse> method)
        where TRequest : class
        where TResponse : class
    {
        Func<TRequest, ServerCallContext, Task<TResponse>> serve = method.Invoke,
            checkRole = (request, call) => role.Serves(request, call) ? standby.RunAsync(request, call, serve) : role.RefuseAsync<TResponse>(request, call),
            authorize = (request, call) => locks.GuardAsync(request, call, auth.RunAsync(request, call, checkRole)),
            awaitLeader = (request, call) => availability.RunAsync(request, call, authorize),
            checkState = (request, call) => quarantine.RunAsync(request, CheckMetadata(request, call), awaitLeader);
        return (request, call) => counter.RunAsync(request, call, checkState);
    }

    public ServerStreamingServerMethod<object, object> Before(ServerStreamingServerMethod<object, object> method) =>
        (request, responses, call) => counter.StreamAsync(request, responses, call, (_, counted) =>
            StreamAsync(request, call, () => method(request, counted, call)));

    public DuplexStreamingServerMethod<object, object> BeforeDuplex(DuplexStreamingServerMethod<object, object> method) =>
        (requests, responses, call) => counter.StreamAsync(requests, responses, call, (reader, writer) =>
            StreamAsync(reader, call, () => method((IAsyncStreamReader<object>)reader, writer, call)));

    private static ServerCallContext CheckMetadata(object request, ServerCallContext call)
    {
        MetadataCheck.Run(call);
        if (request is MemberAddRequest or MemberRemoveRequest or MemberUpdateRequest or MemberPromoteRequest
            && call.Asked(MetadataNames.WriteConcern) is not null)
        {
            call.Say(MetadataNames.Warning, $"{MetadataNames.WriteConcern} is ignored: a change of members waits only for its commit");
        }

        return call;
    }

    /// <summary>To the gates a stream is a call without a response. The request of a duplex stream is its reader.</summary>
    private Task<object?> StreamAsync(object request, ServerCallContext call, Func<Task> serve) =>
        quarantine.RunAsync(request, CheckMetadata(request, call), (_, _) => auth.RunAsync<object, object?>(request, call, async (_, _) =>
        {
            await (role.Serves(request, call) ? serve() : role.RefuseAsync<object>(request, call)).ConfigureAwait(false);
            return null;
        }));
}
