using Veche.Raft;
using Veche.Replica.Autopilot;
using Veche.Replica.Storage;
using Veche.Simulation.Members;
using Veche.Simulation.Mistakes;
using Veche.Store.Directories;

namespace Veche.Simulation.Autopilot;

/// <summary>What only a server's process does: it takes etcd's data over, keeps its identity in a file, and waits for a recovery.</summary>
internal sealed partial class Machine
{
    /// <summary>Set while the process waits for a recovery.</summary>
    private AutopilotReport? _waiting;

    /// <summary>Who a process without autopilot is.</summary>
    private AutopilotState? _configured;
    private GenerationStart _start = null!;
    private int _generationOfData;

    /// <summary>Without autopilot: who an empty directory becomes. Null for a machine that is not in use.</summary>
    public AutopilotState? Flags { get; set; }

    /// <summary>The generation in its settings, if they have one.</summary>
    public int? Generation { get; set; }

    /// <summary>The operator runs <c>veche recover --survivor</c> here, without these addresses. Null once that has ended.</summary>
    public string[]? RecoversWithout { get; set; }

    private GenerationFiles GenerationFiles => new(host.Data, Files);

    private AutopilotOptions OptionsOfGeneration => GenerationStart.OptionsOf(Options, _generationOfData);

    public static StoredIdentity IdentityOf(AutopilotState state) =>
        new(state.ClusterId, state.Id.Value, [.. state.Members.Select(static one => new StoredIdentity.Known(one.Id.Value, string.Empty, [one.Address]))]);

    private void StartServer()
    {
        if (!Completes("preparations", PrepareDirectory))
        {
            return;
        }

        if (!HasAutopilot)
        {
            Continue();
        }
        else if (_start.AsksSeeds)
        {
            AskSeeds(WaitOrStart);
        }
        else
        {
            WaitOrStart(null);
        }
    }

    private void PrepareDirectory()
    {
        DataFiles data = host.Data;
        var etcd = new EtcdRestore((ServerApplication)host.Application);

        // Some starts go back to layout 1, so crashes and every tool meet both layouts, and the moves between them.
        DirectoryStart.Run(data, etcd, Flags?.Joins == true, HasAutopilot ? GenerationFiles : null, usesMemberFolder: host.Random.Chance(0.8));
        etcd.JudgeAndRemove();
        data.Files.CreateDirectory(data.Root);
        if (HasAutopilot)
        {
            _start = new GenerationStart(GenerationFiles, Options.Token, Generation);
            return;
        }

        _configured = StoredIdentity.Read(data) is not { } stored ? Flags : new AutopilotState(stored.Self)
        {
            Phase = AutopilotPhase.Member,
            ClusterId = stored.Cluster,
            Members = [.. stored.Members.Select(static one => new MemberAddress(new MemberId(one.Id), one.PeerUrls[0]))],
            Joins = Flags?.Joins == true,
        };
    }

    private void WaitOrStart(Survey? survey)
    {
        void BeginWait() => _waiting = _start.BeginWait(Options, why => World.Note(host.Number, $"cannot read its log: {why}"));
        if (Completes("preparations", _start.Waits(survey) ? BeginWait : EndWait))
        {
            Continue();
        }
    }

    private void AskSeeds(Action<Survey> answered)
    {
        string[] seeds = [.. Options.Seeds.Except([Address])];
        Ask(fleet.Machines.FindAll(machine => seeds.Contains(machine.Address)), reports =>
            answered(new Survey(reports) { SilentSeeds = [.. seeds.Except(reports.Select(static report => report.Address))], Seeded = seeds }));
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
        long askedNs = World.NowNs;
        AskSeeds(survey =>
        {
            if (Completes("recoveries", without is null ? () => JoinIfDue(survey) : () => Recover(survey, without, askedNs)))
            {
                host.After(PatienceNs, Continue);
            }
        });
    }

    private void JoinIfDue(Survey survey)
    {
        if (_start.TryJoin(_waiting!, survey))
        {
            World.Count("generations entered");
            EndWait();
        }
    }

    private void Recover(Survey survey, string[] without, long askedNs)
    {
        if (_start.Generations.WhyNotRecover(_waiting!, survey, usesOwnData: true, without) is { } refusal)
        {
            World.Count("recoveries refused");
            World.Note(host.Number, $"does not recover: {refusal}");
            return;
        }

        // Those whose data is still what they have reported, and which the operator has not given up.
        List<Machine> heard = fleet.Machines.FindAll(other => other == this
            || (other.Host.HasProcess && other.Host.StartedNs < askedNs && other._waiting?.Recovery!.Generation >= _waiting!.Recovery!.Generation
                && survey.Seeded.Contains(other.Address) && !without.Any(name => Generations.Names(name, other.Address))));
        if (Server!.Tools.TryRecover(GenerationFiles, _start.Generations, heard))
        {
            GenerationFiles.Complete();
            EndWait();
        }
    }
}
