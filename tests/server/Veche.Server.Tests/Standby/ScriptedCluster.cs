using System.Collections.Concurrent;
using Grpc.Core;
using Veche.Api.Replication;
using Veche.Server.Membership;
using Veche.Server.Reads;
using Veche.Server.Standby;
using Veche.Server.Tests.Auth;

namespace Veche.Server.Tests.Standby;

/// <summary>A member and another cluster, whose answers the test gives. No call uses the network.</summary>
internal sealed class ScriptedCluster : CallInvoker, IDisposable
{
    public const ulong Id = 42;

    public ScriptedCluster(RemoteCluster.Types.Kind kind = RemoteCluster.Types.Kind.Veche)
    {
        Remote = new RemoteCluster { ClusterId = Id, Kind = kind, Endpoints = { "https://scripted.invalid:2379" } };

        // Without its CA file a request for etcd's metrics fails before it connects, and the source asks over gRPC instead.
        Member = new LaggingMember(options => options with { Source = new() { Connect = _ => this, CaFile = "/nonexistent/ca.pem" } });
        Member.Store.StandbyChanged = Member.Context.Standby.Look;
        Sources = new Sources(Member.Context);
        var directory = new MemberDirectory(Member.Context);
        Commands = new StandbyCommands(Member.Context, Member.Proposals, directory);
    }

    public LaggingMember Member { get; }

    public RemoteCluster Remote { get; }

    public Sources Sources { get; }

    public StandbyCommands Commands { get; }

    /// <summary>The response to a request; null for a call that is not answered until it is cancelled. A watch is asked for with its method's name.</summary>
    public Func<object, object?> Answer { get; set; } = static _ => null;

    /// <summary>The names of the methods that were called, in order.</summary>
    public ConcurrentQueue<string> Calls { get; } = [];

    /// <summary>What this cluster reports while it is the primary.</summary>
    public static SourceReport Report(long revision = 1) =>
        new() { ClusterId = Id, Revision = revision, State = new StandbyState { History = { new Epoch { Id = Id } } } };

    /// <summary>The command for the member's present generation.</summary>
    public Api.Commands.Command Entry(StandbyCommand command) =>
        new() { Standby = new StandbyCommand(command) { Generation = Member.Store.Standby.Generation } };

    public StandbyService NewService() => new(Member.Context, Sources, Commands, Member.Hold, Member.Confirmation, new StateWaiters(Member.Store));

    public void Do(StandbyCommand command) => Member.Do(Entry(command));

    /// <summary>Makes the member a standby of this cluster, without a copy.</summary>
    public void Follow() => Do(new() { Follow = new() { Source = Remote, IsSuperseded = true, History = { new Epoch { Id = Id } } } });

    public void Dispose() => Member.Dispose();

    public override AsyncUnaryCall<TResponse> AsyncUnaryCall<TRequest, TResponse>(
        Method<TRequest, TResponse> method, string? host, CallOptions options, TRequest request)
    {
        Calls.Enqueue(method.Name);
        return new(AnswerAsync(), Task.FromResult(Metadata.Empty), static () => Status.DefaultSuccess, static () => [], static () => { });

        async Task<TResponse> AnswerAsync() =>
            (TResponse?)Answer(request) ?? await new TaskCompletionSource<TResponse>().Task.WaitAsync(options.CancellationToken);
    }

    public override AsyncServerStreamingCall<TResponse> AsyncServerStreamingCall<TRequest, TResponse>(
        Method<TRequest, TResponse> method, string? host, CallOptions options, TRequest request)
    {
        Calls.Enqueue(method.Name);
        var responses = (IAsyncStreamReader<TResponse>?)Answer(request) ?? new LaggingMember.Messages<TResponse>();
        return new(responses, Task.FromResult(Metadata.Empty), static () => Status.DefaultSuccess, static () => [], static () => { });
    }

    public override AsyncDuplexStreamingCall<TRequest, TResponse> AsyncDuplexStreamingCall<TRequest, TResponse>(
        Method<TRequest, TResponse> method, string? host, CallOptions options)
    {
        Calls.Enqueue(method.Name);
        var responses = (IAsyncStreamReader<TResponse>)Answer(method.Name)!;
        var requests = new Requests<TRequest>(Answer);
        return new(requests, responses, Task.FromResult(Metadata.Empty), static () => Status.DefaultSuccess, static () => [], static () => { });
    }

    public override AsyncClientStreamingCall<TRequest, TResponse> AsyncClientStreamingCall<TRequest, TResponse>(
        Method<TRequest, TResponse> method, string? host, CallOptions options) => throw new NotSupportedException();

    public override TResponse BlockingUnaryCall<TRequest, TResponse>(Method<TRequest, TResponse> method, string? host, CallOptions options, TRequest request) =>
        throw new NotSupportedException();

    private sealed class Requests<T>(Func<object, object?> receive) : IClientStreamWriter<T>
    {
        public WriteOptions? WriteOptions { get; set; }

        public Task WriteAsync(T message) => Task.FromResult(receive(message!));

        public Task WriteAsync(T message, CancellationToken cancellationToken) => WriteAsync(message);

        public Task CompleteAsync() => Task.CompletedTask;
    }
}
