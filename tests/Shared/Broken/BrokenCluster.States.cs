using System.Security.Cryptography;
using Veche.Api;
using Veche.Api.Commands;
using Veche.Hosting.Archiving;
using Veche.Log;
using Veche.Server.Membership;
using Veche.Server.Writes;

namespace Veche.Tests;

/// <summary>How each state is produced, and how it is undone.</summary>
internal sealed partial class BrokenCluster
{
    private BrokenState _state;
    private ulong _learnerId;

    public static bool NeedsTls(BrokenState state) =>
        state is BrokenState.CertificateExpiresSoon or BrokenState.PeerCertificateExpired or BrokenState.ClientCertificateExpired;

    /// <summary>Breaks a healthy cluster, and returns when the state is stable.</summary>
    public async Task BreakAsync(BrokenState state)
    {
        _state = state;
        switch (state)
        {
            case BrokenState.MemberDown:
                await StopAsync(2);
                break;
            case BrokenState.MemberCutOff:
                CutOffLastVoter();
                await RestartAsync(2);
                break;
            case BrokenState.NoMajority:
                await StopAllAsync();
                await RestartAsync(0);
                break;
            case BrokenState.OnlyLearnerLeft:
                await AddLearnerAsync();
                await StopAllAsync();
                await RestartAsync(Learner);
                break;
            case BrokenState.AllDown:
                await StopAllAsync();
                break;
            case BrokenState.DiskFull:
                await SetFreeBytesAsync(100 << 20, 2);
                break;
            case BrokenState.WritesStuck:
                await StallWritesAsync();
                break;
            case BrokenState.QuotaUsedUp:
                await SetAlarmAsync(AlarmRequest.Types.AlarmAction.Activate);
                break;
            case BrokenState.DataWasDamaged:
                this[2].Member.Guard.Suspect("a test says so");
                await UntilAsync(() => this[2].Member.Guard is { Repairs: > 0, Reason: null } && Running.All(static one => one.Member.Store.Alarms.Count == 0));
                break;
            case BrokenState.ArchiveFailing:
                await RestartAsync(0, static options => options with { OpenArchive = static _ => new UnreachableStorage() });
                await ElectFirstAsync();
                await UntilAsync(() => this[0].Archive!.Trouble is not null);
                break;
            case BrokenState.ArchiveGap:
                await BeginSecondTimelineAsync();
                break;
            case BrokenState.CertificateExpiresSoon:
                Certificates!.Issue(Certificates.Peer, untilDay: 10);
                break;
            case BrokenState.PeerCertificateExpired:
                Certificates!.Issue(Certificates.Peer, untilDay: -1);
                break;
            case BrokenState.ClientCertificateExpired:
                Certificates!.Issue(Certificates.Client, untilDay: -1);
                break;
            default:
                break;
        }
    }

    /// <summary>Makes the cluster healthy again, with nothing left of the state.</summary>
    public async Task RepairAsync()
    {
        _cluster.Heal();
        Certificates?.Issue(Certificates.Client);
        Certificates?.Issue(Certificates.Peer);
        await SetFreeBytesAsync(long.MaxValue, 1, 2);
        switch (_state)
        {
            case BrokenState.QuotaUsedUp:
                await SetAlarmAsync(AlarmRequest.Types.AlarmAction.Deactivate);
                break;
            case BrokenState.WritesStuck or BrokenState.ArchiveFailing:
                await StopAllAsync();
                break;
            case BrokenState.DataWasDamaged:
                await StopAsync(2);
                break;
            case BrokenState.ArchiveGap:
                await StopAllAsync();
                Directory.Delete(Archive, recursive: true);
                break;
            default:
                break;
        }

        await StopAsync(Learner);
        await StartVotersAsync();
        if (_state == BrokenState.OnlyLearnerLeft)
        {
            await CallAsync(async (channel, root) =>
                await new Cluster.ClusterClient(channel).MemberRemoveAsync(new MemberRemoveRequest { ID = _learnerId }, root));
        }

        _state = BrokenState.Healthy;
        await SettleAsync();
    }

    private async Task AddLearnerAsync()
    {
        var request = new MemberAddRequest { IsLearner = true, PeerURLs = { Members[Learner].PeerUrl } };
        await CallAsync(async (channel, root) => _learnerId = (await new Cluster.ClusterClient(channel).MemberAddAsync(request, root)).Member.ID);
        await SettleAsync();
        Members[Learner].Options =
            Members[Learner].Options with { Memory = false, MemoryDisk = null, DataDirectory = Path.Combine(_directory, $"{_learnerId}") };
        await RestartAsync(Learner);
        await this[Learner].Published;
        await SettleAsync();
    }

    private async Task SetFreeBytesAsync(long bytes, params int[] members)
    {
        foreach (int member in members)
        {
            MemoryDisk disk = Members[member].Options.MemoryDisk!;
            disk.FreeBytes = bytes;
        }

        await UntilAsync(() => members.All(member => !Members[member].IsRunning || this[member].Member.Host.HasRoom == (bytes == long.MaxValue)));
    }

    private async Task StallWritesAsync()
    {
        // A follower cannot apply what it has not written before its disk fills, and a login there would wait for that.
        await SettleAsync();
        await SetFreeBytesAsync(1 << 20, 1, 2);
        var put = new Command { Put = new PutRequest { Key = Google.Protobuf.ByteString.CopyFromUtf8("stuck") }, Caller = new Caller { IsMember = true } };

        // More than a login, which may use the reserve, would take along.
        const int Mib = 17;
        put.Put.Value = Google.Protobuf.ByteString.CopyFrom(new byte[1 << 20]);
        Task stuck = Task.WhenAll(Enumerable.Range(0, Mib).Select(_ => this[0].Member.Host.ProposeAsync(put.ToBuffer()).AsTask()));
        await UntilAsync(() => this[0].Status is var status && status.LastIndex - status.CommitIndex >= Mib);
        await Members[0].AdvanceAsync(TimeSpan.FromSeconds(5));
        Assert.NotNull(LeaderCondition.Of(this[0].Member, this[0].Status));
        Assert.False(stuck.IsCompletedSuccessfully);
    }

    private async Task SetAlarmAsync(AlarmRequest.Types.AlarmAction action)
    {
        var request = new AlarmRequest { Action = action, Alarm = AlarmType.Nospace, MemberID = this[0].MemberId.Value };
        await CallAsync(async (channel, root) => await new Maintenance.MaintenanceClient(channel).AlarmAsync(request, root));
        await SettleAsync();
    }

    /// <summary>A leader that cannot read the end of the archive begins a new timeline. Here the encryption key changes twice to that end.</summary>
    private async Task BeginSecondTimelineAsync()
    {
        string keyFile = Path.Combine(_directory, "archive.key");
        do
        {
            await StopAllAsync();
            await File.WriteAllTextAsync(keyFile, Convert.ToBase64String(RandomNumberGenerator.GetBytes(32)));
            await Task.WhenAll(Enumerable.Range(0, 3).Select(member => RestartAsync(member, options => options with { ArchiveKeyFile = keyFile })));
            await ElectFirstAsync();
            await UntilAsync(() => this[0].Archive!.Through > 0);
            await PutAsync();
            long applied = this[0].Status.AppliedIndex;
            await UntilAsync(() => this[0].Archive!.Through >= applied);
        }
        while (this[0].Archive!.Timelines < 2);
    }

    private sealed class UnreachableStorage : IArchiveStorage
    {
        public Task<IReadOnlyList<string>> ListFoldersAsync(string prefix, CancellationToken cancellationToken) => throw Failure();

        public Task<IReadOnlyList<string>> ListAsync(string prefix, string? after, string? before, CancellationToken cancellationToken) => throw Failure();

        public Task<byte[]> ReadAsync(string name, CancellationToken cancellationToken) => throw Failure();

        public Task WriteAsync(string name, ReadOnlyMemory<byte> content, CancellationToken cancellationToken) => throw Failure();

        public Task DeleteAsync(string name, CancellationToken cancellationToken) => throw Failure();

        public void Dispose()
        {
            // Nothing is open.
        }

        private static IOException Failure() => new("the storage is unreachable");
    }
}
