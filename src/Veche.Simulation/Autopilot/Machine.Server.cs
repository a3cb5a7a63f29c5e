using Veche.Raft;
using Veche.Replica.Autopilot;
using Veche.Replica.Storage;
using Veche.Store.Directories;

namespace Veche.Simulation.Autopilot;

/// <summary>What only a server's process does: it takes etcd's data over, keeps its identity in a file, and waits for a recovery.</summary>
internal sealed partial class Machine
{
    /// <summary>Set while the process waits for a recovery.</summary>
    private AutopilotReport? _waiting;

    /// <summary>Who a process without autopilot is.</summary>
    private AutopilotState? _configured;
    private int _generationOfData;

    /// <summary>Without autopilot: who an empty directory becomes. Null for a machine that is not in use.</summary>
    public AutopilotState? Flags { get; set; }

    /// <summary>The generation in its settings.</summary>
    public int Generation { get; set; }

    /// <summary>The operator runs <c>veche recover --survivor</c> here, without these addresses. Null once that has ended.</summary>
    public string[]? RecoversWithout { get; set; }

    private GenerationFiles GenerationFiles => new(host.Data, Files);

    private Generations Generations => new(Options.Token, Math.Max(Generation, GenerationFiles.Generation));

    private AutopilotOptions OptionsOfGeneration =>
        _generationOfData == 0 ? Options : Options with { Token = Generations.TokenOf(Options.Token, _generationOfData), MayFound = false };

    public static StoredIdentity IdentityOf(AutopilotState state) =>
        new(state.ClusterId, state.Id.Value, [.. state.Members.Select(static one => new StoredIdentity.Known(one.Id.Value, string.Empty, [one.Address]))]);

    private void PrepareServer()
    {
        DataFiles data = host.Data;
        data.FinishInterrupted();
        Server?.Tools.TakeOverIfDue();
        data.Files.CreateDirectory(data.Root);
        if (!HasAutopilot)
        {
            _configured = StoredIdentity.Read(data) is not { } stored ? Flags : new AutopilotState(stored.Self)
            {
                Phase = AutopilotPhase.Member,
                ClusterId = stored.Cluster,
                Members = [.. stored.Members.Select(static one => new MemberAddress(new MemberId(one.Id), one.PeerUrls[0]))],
                Joins = Flags?.Joins == true,
            };
            return;
        }

        GenerationFiles.Complete();
        if (GenerationFiles.Fits(Generations.Wanted))
        {
            EndWait();
            return;
        }

        _waiting = GenerationFiles.ReadReport(Options, Generations.Wanted, why => World.Note(host.Number, $"cannot read its log: {why}"));
        GenerationFiles.DeleteScratch();
    }

    private StoredIdentity Identify()
    {
        if (StoredIdentity.Read(host.Data) is null)
        {
            IdentityOf(State).Write(host.Data);
        }

        return StoredIdentity.Read(host.Data)!;
    }

    private void EndWait()
    {
        _waiting = null;
        _generationOfData = GenerationFiles.Generation;
        OpenDriver();
    }

    private void AwaitRecovery()
    {
        (string[]? without, RecoversWithout) = (RecoversWithout, null);
        _waiting = _waiting! with { Recovery = _waiting.Recovery! with { IsRecovering = without is not null } };
        string[] seeds = [.. Options.Seeds.Except([Address])];
        long askedNs = World.NowNs;
        Ask(fleet.Machines.FindAll(machine => seeds.Contains(machine.Address)), reports =>
        {
            var survey = new Survey(reports) { SilentSeeds = [.. seeds.Except(reports.Select(static report => report.Address))], Seeded = seeds };
            if (Completes("recoveries", without is null ? () => JoinIfDue(survey) : () => Recover(survey, without, askedNs)))
            {
                host.After(PatienceNs, Continue);
            }
        });
    }

    private void JoinIfDue(Survey survey)
    {
        if (Generations.MayJoin(_waiting!.Recovery!, survey))
        {
            World.Count("generations entered");
            GenerationFiles.Enter(Generations.Latest(survey));
            EndWait();
        }
    }

    private void Recover(Survey survey, string[] without, long askedNs)
    {
        if (Generations.WhyNotRecover(_waiting!, survey, usesOwnData: true, without) is { } refusal)
        {
            World.Count("recoveries refused");
            World.Note(host.Number, $"does not recover: {refusal}");
            return;
        }

        // Those whose data is still what they have reported, and which the operator has not given up.
        List<Machine> heard = fleet.Machines.FindAll(other => other == this
            || (other.Host.HasProcess && other.Host.StartedNs < askedNs && other._waiting?.Recovery!.Generation >= _waiting!.Recovery!.Generation
                && survey.Seeded.Except(without).Contains(other.Address)));
        if (Server!.Tools.TryRecover(GenerationFiles, Generations, heard))
        {
            GenerationFiles.Complete();
            EndWait();
        }
    }
}
