using Grpc.Core;
using Veche.Api.Replication;
using Veche.Remote;
using StandbyClient = Veche.Api.Replication.Standby.StandbyClient;

namespace Veche.Cli.Standby;

/// <summary>Calls to the service Standby of one cluster. For a status, each member logs the user in by itself, which needs no quorum.</summary>
internal sealed class StandbyCalls(Connection connection)
{
    /// <summary>For calls that hash a whole store or wait for the other cluster. Keep-alive pings detect a lost connection much sooner.</summary>
    public static readonly TimeSpan LongTimeout = TimeSpan.FromMinutes(15);

    private string? _endpoint;

    public delegate AsyncUnaryCall<T> Call<T>(StandbyClient member, CallOptions options);

    /// <summary>The member whose status was returned last. It gets the other calls.</summary>
    public string Endpoint => _endpoint ?? throw new InvalidOperationException("no member has given its status yet");

    /// <summary>Asks every endpoint, so that a list with both sites is refused: a command must not depend on which of them answers first.</summary>
    /// <param name="linearizable">Accepts only a status that a quorum has confirmed.</param>
    /// <param name="cancellationToken">Ends the calls.</param>
    /// <exception cref="CommandFailedException">No member answers, or the endpoints are of different clusters.</exception>
    public async Task<StandbyStatus> FindAsync(bool linearizable, CancellationToken cancellationToken)
    {
        Answer[] answers = await Task.WhenAll(
            connection.Settings.Endpoints.Select(endpoint => AskAsync(endpoint, linearizable, cancellationToken))).ConfigureAwait(false);
        Answer[] given = [.. answers.Where(static answer => answer.Status is not null)];
        IGrouping<ulong, Answer>[] clusters = [.. given.GroupBy(static answer => answer.Status!.ClusterId)];
        if (clusters.Length > 1)
        {
            string which = string.Join("; ", clusters.Select(static cluster => $"{Texts.Id(cluster.Key)} at {cluster.First().Endpoint}"));
            throw new CommandFailedException(ExitCode.Usage, $"these endpoints are of different clusters ({which}): name the members of one in --endpoints");
        }

        Answer best = given.MaxBy(
                static answer =>
                    (answer.Status!.State?.Generation, answer.Status.WriteProblem.Length == 0, answer.Status.Copy is not null, answer.Status.Revision))
            ?? throw NoStatus(answers);
        _endpoint = best.Endpoint;
        return best.Status!;
    }

    /// <summary>For polling: asks the member that answered last, and the others only when it fails.</summary>
    public async Task<StandbyStatus> PollAsync(bool linearizable, CancellationToken cancellationToken) =>
        (await AskAsync(Endpoint, linearizable, cancellationToken).ConfigureAwait(false)).Status
        ?? await FindAsync(linearizable, cancellationToken).ConfigureAwait(false);

    /// <summary>Sends a call once, to <see cref="Endpoint"/>.</summary>
    /// <exception cref="RpcException">It was refused, or has no answer.</exception>
    public Task<T> SendAsync<T>(Call<T> call, TimeSpan timeout, CancellationToken cancellationToken)
    {
        connection.LogsInLocally = false;
        return connection.AskAsync(Endpoint, (member, options) => call(new StandbyClient(member), options), timeout, cancellationToken);
    }

    /// <summary>A call that changes nothing.</summary>
    public async Task<T> ReadAsync<T>(Call<T> call, CancellationToken cancellationToken)
    {
        try
        {
            return await SendAsync(call, LongTimeout, cancellationToken).ConfigureAwait(false);
        }
        catch (RpcException exception)
        {
            cancellationToken.ThrowIfCancellationRequested();
            throw Explain(exception);
        }
    }

    /// <summary>A call that changes the cluster's role or its lists. All of these are idempotent.</summary>
    public async Task<StandbyStatus> ChangeAsync(Call<StandbyStatus> call, CancellationToken cancellationToken)
    {
        try
        {
            return await SendAsync(call, LongTimeout, cancellationToken).ConfigureAwait(false);
        }
        catch (RpcException exception)
        {
            throw !CallFailure.HasNoAnswer(exception) || CallFailure.WasNotBegun(exception) ? Explain(exception) : new CommandFailedException(
                ExitCode.OutcomeUnknown,
                $"outcome unknown: {Endpoint} was asked, and did not answer ({Describe(exception, cancellationToken)}). "
                + "`veche standby status` shows whether it happened, and this command can be run again.");
        }
    }

    public CommandFailedException Explain(RpcException exception) => CallFailure.WasNotBegun(exception)
        ? Advice.NobodyAnswers(new Dictionary<string, string> { [Endpoint] = CallFailure.Describe(exception, connection.Settings) })
        : Advice.Of(exception, Need.Root, Endpoint, connection.Settings.User);

    public static string Describe(RpcException exception, CancellationToken cancellationToken) =>
        cancellationToken.IsCancellationRequested ? "interrupted" : CallFailure.Describe(exception);

    private async Task<Answer> AskAsync(string endpoint, bool linearizable, CancellationToken cancellationToken)
    {
        try
        {
            connection.LogsInLocally = true;
            var request = new StandbyStatusRequest { Linearizable = linearizable, Probes = true };
            StandbyStatus status = await connection.AskAsync(
                endpoint,
                (member, options) => new StandbyClient(member).StatusAsync(request, options),
                connection.Settings.Timeout,
                cancellationToken).ConfigureAwait(false);
            status.State ??= new StandbyState();
            return new Answer(endpoint, status, null);
        }
        catch (RpcException exception)
        {
            cancellationToken.ThrowIfCancellationRequested();
            return new Answer(endpoint, null, exception);
        }
    }

    private CommandFailedException NoStatus(Answer[] answers) =>
        Array.Find(answers, static answer => CallFailure.IsAboutUser(answer.Failure!)) is { } refused
            ? Advice.Of(refused.Failure!, Need.Root, refused.Endpoint, connection.Settings.User)
        : Array.Find(answers, static answer => answer.Failure!.StatusCode == StatusCode.Unimplemented) is { } old
            ? new CommandFailedException(
                ExitCode.Refused, $"{old.Endpoint} is etcd, a proxy or an earlier Veche, and knows no standbys: name members of a Veche cluster in --endpoints")
        : Advice.NobodyAnswers(answers.DistinctBy(static answer => answer.Endpoint)
            .ToDictionary(static answer => answer.Endpoint, answer => CallFailure.Describe(answer.Failure!, connection.Settings)));

    private sealed record Answer(string Endpoint, StandbyStatus? Status, RpcException? Failure);
}
