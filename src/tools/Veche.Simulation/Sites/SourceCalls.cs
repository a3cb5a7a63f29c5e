using Veche.Api.Replication;
using Veche.Store;
using Veche.Store.Backups;
using Veche.Store.Standby;

namespace Veche.Simulation.Sites;

/// <summary>
/// A member's calls to another cluster, and what a member there does for each, as the server's Standby service does. A call or its reply may be lost, and a
/// call may arrive twice or long after its caller gave up. Each callback gets null for a failure.
/// </summary>
internal sealed class SourceCalls(StandbyScenario world, SiteMember caller, Site site, SimulationRandom random)
{
    public void Fetch(FetchRequest request, Action<SourceReport?> done) => Read(done, (member, reply) =>
    {
        if (world.Habits.KeepsHistory && request.After > 0)
        {
            member.Standby!.Fetches(caller, request.After);
        }

        if (request.WantsKeysHash)
        {
            member.Standby!.Hashes(caller);
        }

        long waitNs = member.Store.CurrentRevision == request.After ? random.Between(0, request.WaitMs * 1_000_000L) : 0;
        member.Host.After(waitNs, () =>
        {
            SourceReport report = member.Store.Report(request);
            report.ClusterId = member.Site.ClusterId;
            report.Upstream.AddRange(site.Leader?.Standby!.Upstream ?? []);
            report.Endpoints.AddRange(site.Remote.Endpoints);
            report.Problem = report.State.Source is not null && site.Leader?.Standby is { IsBroken: true, Problem: { } problem } ? problem : string.Empty;
            reply(report);
        });
    });

    public void Download(Action<BackupFile?> done) => Read(done, static (member, reply) =>
    {
        using StoreBackup backup = member.Store.OpenBackup("3.5.0");
        var file = new MemoryStream();
        backup.WriteTo(file);
        reply(BackupFile.Open(file, checkHash: false));
    });

    public void Hash(long revision, Action<Tuple<uint, long>?> done) => Read(done, (member, reply) =>
    {
        member.Standby!.Hashes(caller);
        reply(Tuple.Create(member.Store.HashHistory(revision, out _, out long compacted), compacted));
    });

    public void Attach(RemoteCluster standby, Action<StandbyStatus?> done) => Propose(
        new StandbyCommand { SetStandby = new StandbyCommand.Types.SetStandby { Standby = standby, OwnClusterId = site.ClusterId } },
        world.Habits.CallTimeoutMs,
        done);

    public void Fence(StandbyStep.Fence fence, Action<StandbyStatus?> done) =>
        Propose(new StandbyCommand { Demote = fence.Demote }, Math.Clamp(fence.TimeoutMs, 0, world.Habits.CallTimeoutMs), done);

    private void Propose(StandbyCommand command, long timeoutMs, Action<StandbyStatus?> done) => Call(timeoutMs, done, (member, reply) =>
        member.Standby!.Propose(command, error => reply(error is null ? new StandbyStatus { Revision = member.Store.CurrentRevision } : null)));

    private void Read<T>(Action<T?> done, Action<SiteMember, Action<T?>> serve)
        where T : class => Call(world.Habits.CallTimeoutMs, done, (member, reply) => member.Host.Confirm(() =>
        {
            try
            {
                serve(member, reply);
            }
            catch (StoreException)
            {
                reply(null);
            }
        }));

    private void Call<T>(long timeoutMs, Action<T?> done, Action<SiteMember, Action<T?>> serve)
        where T : class
    {
        SiteMember callee = random.Pick(site.Members);
        StandbyProcess? process = caller.Standby;
        bool isOver = false;
        void End(T? reply)
        {
            if (!isOver && caller.Standby == process)
            {
                isOver = true;
                done(reply);
            }
        }

        void Arrive()
        {
            if (callee.IsRunning)
            {
                serve(callee, reply => world.Send(callee, caller, () => End(reply)));
            }
            else
            {
                world.Send(callee, caller, () => End(null));
            }
        }

        world.Count("calls between the sites");
        world.Send(caller, callee, Arrive);
        if (world.HasFaults && random.Chance(0.1))
        {
            world.Later(random.Exponential(1_000_000_000), StandbyScenario.Addressed(callee, StandbyScenario.Addressed(caller, Arrive)));
        }

        caller.Host.After(timeoutMs * 1_000_000, () => End(null));
    }
}
