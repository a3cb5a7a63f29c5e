using System.Net;
using System.Net.Sockets;
using Veche.Hosting.Peers;
using Veche.Raft;
using Veche.Replica.Autopilot;
using Veche.Replica.Peers;

namespace Veche.Hosting;

/// <summary>Asks peers for their reports: members over the links that are open anyway, seeds over connections of their own.</summary>
internal sealed class Surveyor(ReplicaHostOptions network)
{
    /// <summary>Real time: a round that ends early only finds less, and nothing is founded or removed for that.</summary>
    private TimeSpan Patience => TimeSpan.FromMilliseconds(Math.Max(2 * network.ElectionTimeoutMs, 2000));

    public static ReadOnlySpan<byte> Magic => "veche.autopilot"u8;

    public async Task<Survey> AskMembersAsync(IReplicaHost host, MemberView view, AutopilotReport own, CancellationToken cancellationToken)
    {
        byte[] request = [.. Magic, .. BitConverter.GetBytes(own.State.Switches)];
        using Deadline limit = MemberClock.System.Limit(Patience, cancellationToken);
        (MemberId Id, AutopilotReport? Report, bool Runs)[] answers = await Task.WhenAll(
            view.Configuration.AllMembers.Where(member => member != own.Id).Select(member => AskAsync(host, member, request, limit.Token))).ConfigureAwait(false);
        return new Survey([own, .. answers.Select(static answer => answer.Report).OfType<AutopilotReport>()])
        {
            WithoutAutopilot = [.. answers.Where(static answer => answer is { Report: null, Runs: true }).Select(static answer => answer.Id)],
        };
    }

    /// <summary>Adds what answers at the seeds, and at the addresses of the members that were silent.</summary>
    public async Task<Survey> AskSeedsAsync(Survey known, IReadOnlyList<string> seeds, IEnumerable<MemberAddress> members, CancellationToken cancellationToken)
    {
        using Deadline limit = MemberClock.System.Limit(Patience, cancellationToken);
        IEnumerable<string> silent = members.Where(member => known.Of(member.Id) is null).Select(static member => member.Address);
        (AutopilotReport[] Reports, string? Silence)[] answers =
            await Task.WhenAll(seeds.Concat(silent.Except(seeds)).Select(address => AskAsync(address, limit.Token))).ConfigureAwait(false);
        (AutopilotReport[] Reports, string? Silence)[] ofSeeds = answers[..seeds.Count];
        return known with
        {
            Reports = [.. known.Reports.Concat(answers.SelectMany(static answer => answer.Reports)).DistinctBy(static report => (report.Id, report.Address))],
            SilentSeeds = [.. ofSeeds.Select(static answer => answer.Silence).OfType<string>()],
            Seeded = [.. seeds, .. ofSeeds.SelectMany(static answer => answer.Reports).Select(static report => report.Address)],
        };
    }

    private static async Task<(MemberId, AutopilotReport?, bool)> AskAsync(
        IReplicaHost host, MemberId member, byte[] request, CancellationToken cancellationToken)
    {
        try
        {
            ReadOnlyMemory<byte> answer = await host.CallAsync(member, request, cancellationToken).ConfigureAwait(false);
            byte[] start = [.. Magic, EngineCalls.AnswerMark];
            return (member, answer.Span.StartsWith(start) ? AutopilotReport.Read(new MemoryStream(answer[start.Length..].ToArray())) : null, true);
        }
        catch (Exception exception) when (exception is RefusedException or OutcomeUnknownException or OperationCanceledException or IOException)
        {
            return (member, null, exception is IOException or RefusedException { Reason: RefusalReason.Unreachable } && host.IsConnected(member));
        }
    }

    /// <summary>A name may have several addresses. Where it has both kinds, a process may listen on IPv4 or IPv6 alone.</summary>
    private async Task<(AutopilotReport[], string?)> AskAsync(string seed, CancellationToken cancellationToken)
    {
        if (PeerAddresses.Parse(seed) is not { } name || name is SocketFileEndPoint)
        {
            return ([], $"{seed} (not a host and a port)");
        }

        IPAddress[] addresses;
        try
        {
            addresses = await Dns.GetHostAddressesAsync(name.Host, cancellationToken).ConfigureAwait(false);
        }
        catch (Exception exception) when (exception is SocketException or ArgumentException or OperationCanceledException)
        {
            return ([], $"{seed} (the name does not resolve)");
        }

        if (addresses.Length is 0 or > AutopilotOptions.MaxSeeds)
        {
            return ([], $"{seed} (it has {addresses.Length} addresses; at most {AutopilotOptions.MaxSeeds} are asked)");
        }

        (IPAddress Address, AutopilotReport? Report, string? Silence)[] answers =
            await Task.WhenAll(addresses.Select(address => AskAsync(name, address, cancellationToken))).ConfigureAwait(false);
        bool isComplete = answers.GroupBy(static answer => answer.Address.AddressFamily).Any(static family => family.All(static one => one.Report is not null));
        return (
            [.. answers.Select(static answer => answer.Report).OfType<AutopilotReport>()],
            isComplete ? null : $"{seed} ({answers.Select(static answer => answer.Silence).OfType<string>().Min(StringComparer.Ordinal)})");
    }

    private async Task<(IPAddress, AutopilotReport?, string?)> AskAsync(DnsEndPoint name, IPAddress address, CancellationToken cancellationToken)
    {
        try
        {
            ReadOnlyMemory<byte> answer = await ClusterQuery.AskAsync(
                new ResolvedEndPoint(name, address), ConnectionPurpose.Autopilot, network.Tls, MemberClock.System, cancellationToken).ConfigureAwait(false);
            return (address, AutopilotReport.Read(new MemoryStream(answer.ToArray())), null);
        }
        catch (Exception exception) when (exception is IOException or OperationCanceledException)
        {
            return (address, null, exception switch
            {
                OperationCanceledException => "timed out",
                PeerRefusedException or SilentPeerException => "it runs without autopilot",
                _ => (exception.InnerException is SocketException cause ? cause : exception).Message,
            });
        }
    }
}
