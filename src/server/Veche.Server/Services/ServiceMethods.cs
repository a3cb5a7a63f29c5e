using System.Diagnostics.CodeAnalysis;
using Google.Protobuf;
using Grpc.AspNetCore.Server.Model;
using Grpc.Core;
using Microsoft.Extensions.DependencyInjection;
using Microsoft.Extensions.DependencyInjection.Extensions;
using Veche.Api;
using Veche.Api.Members;
using Veche.Api.V1;
using Veche.Server.Direct;
using Veche.Server.Http;
using Veche.Server.Standby;
using Veche.Store;

namespace Veche.Server.Services;

/// <summary>
/// Tells gRPC which methods there are, as its own way to do that would, but for two things. Each method has its guards around it. And a client whose request
/// cannot be read is told so; otherwise it would hear of an exception in a handler that was never called.
/// </summary>
internal static class ServiceMethods
{
    /// <summary>What gRPC asks of a service's type, so that a native build keeps it.</summary>
    private const DynamicallyAccessedMemberTypes Kept =
        DynamicallyAccessedMemberTypes.PublicConstructors | DynamicallyAccessedMemberTypes.PublicMethods | DynamicallyAccessedMemberTypes.NonPublicMethods;

    /// <summary>In the place of gRPC's own way, for every service that is mapped.</summary>
    public static void AddServiceMethods(this IServiceCollection services)
    {
        services.RemoveAll(typeof(IServiceMethodProvider<>));
        services.Bind<KeyValueService>(KV.BindService);
        services.Bind<WatchService>(Watch.BindService);
        services.Bind<LeaseService>(Lease.BindService);
        services.Bind<ClusterService>(Cluster.BindService);
        services.Bind<MaintenanceService>(Maintenance.BindService);
        services.Bind<MembersService>(Members.BindService);
        services.Bind<AccountingService>(Api.Accounts.Accounting.BindService);
        services.Bind<AuthService>(Api.Auth.BindService);
        services.Bind<LockService>(Api.Lock.BindService);
        services.Bind<ElectionService>(Election.BindService);
        services.Bind<SessionsService>(Sessions.BindService);
        services.Bind<OutcomesService>(Outcomes.BindService);
        services.Bind<StandbyService>(Api.Replication.Standby.BindService);
        services.Bind<GatewaysService>(Api.Replication.Gateways.BindService);
        services.Bind<HealthService>(Grpc.Health.V1.Health.BindService);
    }

    private static void Bind<[DynamicallyAccessedMembers(Kept)] TService>(this IServiceCollection services, Action<ServiceBinderBase, TService> bind)
        where TService : class
    {
        services.TryAddSingleton<TService>();
        services.AddSingleton<IServiceMethodProvider<TService>>(provider =>
            new Provider<TService>(
                provider.GetRequiredService<TService>(), bind, provider.GetRequiredService<CallMetrics>(), provider.GetRequiredService<CallGuards>()));
    }

    /// <summary>
    /// The codes and the first words are those of etcd's gRPC; but for what is inside each other too often, which is the request's fault, and not the
    /// wire's.
    /// </summary>
    public static RpcException Unreadable(InvalidProtocolBufferException exception) =>
        exception.Message.Contains("too many levels of nesting", StringComparison.Ordinal)
        ? Errors.Of(StoreErrors.NestedTooDeep)
        : new RpcException(new Status(StatusCode.Internal, $"grpc: error unmarshalling request: {exception.Message}"));

    private sealed class Provider<[DynamicallyAccessedMembers(Kept)] TService>(
        TService service, Action<ServiceBinderBase, TService> bind, CallMetrics calls, CallGuards guards)
        : IServiceMethodProvider<TService>
        where TService : class
    {
        public void OnServiceMethodDiscovery(ServiceMethodProviderContext<TService> context) => bind(new Binder<TService>(context, calls, guards), service);
    }

    private sealed class Binder<[DynamicallyAccessedMembers(Kept)] TService>(
        ServiceMethodProviderContext<TService> context, CallMetrics calls, CallGuards guards)
        : GuardedBinder(guards)
        where TService : class
    {
        protected override void Add(Method<object, object> method, UnaryServerMethod<object, object> guarded) =>
            context.AddUnaryMethod(Readable(method), [], (_, request, call) => guarded(request, call));

        protected override void Add(Method<object, object> method, ServerStreamingServerMethod<object, object> guarded) =>
            context.AddServerStreamingMethod(Readable(method), [], (_, request, responses, call) =>
                guarded(request, (request is SnapshotRequest ? DirectResponses.For(call) : null) ?? responses, call));

        protected override void Add(Method<object, object> method, DuplexStreamingServerMethod<object, object> guarded) =>
            context.AddDuplexStreamingMethod(
                Readable(method), [], (_, requests, responses, call) => guarded(requests, DirectResponses.For(call) ?? responses, call));

        private Method<object, object> Readable(Method<object, object> method)
        {
            calls.Serve(method.FullName, method.Type);
            return new(method.Type, method.ServiceName, method.Name, Readable(method.RequestMarshaller), method.ResponseMarshaller);
        }

        private static Marshaller<object> Readable(Marshaller<object> marshaller) => Marshallers.Create(marshaller.ContextualSerializer, received =>
        {
            try
            {
                return marshaller.ContextualDeserializer(received);
            }
            catch (InvalidProtocolBufferException exception)
            {
                throw Unreadable(exception);
            }
        });
    }
}
