using Grpc.Core;
using Grpc.Core.Interceptors;
using Veche.Server.Auth;
using Veche.Server.Http;
using Veche.Server.Integrity;
using Veche.Server.Locks;
using Veche.Server.Standby;

namespace Veche.Server.Services;

/// <summary>
/// What every call passes before its method, whether it comes over gRPC, as JSON or on the direct way. They stand around a method from the start: gRPC would
/// make each of them anew for every call.
/// </summary>
internal sealed class CallGuards(
    CallCounter counter, QuarantineGate quarantine, AvailabilityGate availability, AuthGate auth, WitnessLimits witness, LearnerLimits learner,
    StandbyGate standby, QueueCleanup locks)
{
    private readonly Interceptor[] _lastToFirst = [standby, learner, witness, auth, locks, availability, quarantine, new MetadataGate(), counter];

    public UnaryServerMethod<TRequest, TResponse> Before<TRequest, TResponse>(UnaryServerMethod<TRequest, TResponse> method)
        where TRequest : class
        where TResponse : class =>
        _lastToFirst.Aggregate(method, static (inner, guard) => (request, context) => guard.UnaryServerHandler(request, context, inner));

    public ServerStreamingServerMethod<TRequest, TResponse> Before<TRequest, TResponse>(ServerStreamingServerMethod<TRequest, TResponse> method)
        where TRequest : class
        where TResponse : class =>
        _lastToFirst.Aggregate(method, static (inner, guard) =>
            (request, responses, context) => guard.ServerStreamingServerHandler(request, responses, context, inner));

    public DuplexStreamingServerMethod<TRequest, TResponse> Before<TRequest, TResponse>(DuplexStreamingServerMethod<TRequest, TResponse> method)
        where TRequest : class
        where TResponse : class =>
        _lastToFirst.Aggregate(method, static (inner, guard) =>
            (requests, responses, context) => guard.DuplexStreamingServerHandler(requests, responses, context, inner));
}
