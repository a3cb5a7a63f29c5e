using System.Text.Encodings.Web;
using System.Text.Json;
using System.Text.Json.Serialization;
using Veche.Cli.Audit;
using Veche.Cli.Backups;
using Veche.Cli.Doctor;
using Veche.Cli.Endpoints;
using Veche.Cli.Leases;
using Veche.Cli.Locks;
using Veche.Cli.Members;
using Veche.Cli.Mirrors;
using Veche.Cli.Performance;
using Veche.Cli.Plan;
using Veche.Cli.Rollbacks;
using Veche.Cli.Sessions;
using Veche.Cli.Snapshots;
using Veche.Cli.Standby;
using Veche.Cli.Status;
using Veche.Cli.Upkeep;
using Veche.Cli.Users;
using Veche.Drills;

namespace Veche.Cli.Client;

/// <summary>How answers become JSON; made when this is compiled, without reflection, so that a native build can do it too.</summary>
[JsonSourceGenerationOptions(JsonSerializerDefaults.Web)]
[JsonSerializable(typeof(AddedMemberShape))]
[JsonSerializable(typeof(AlarmsShape))]
[JsonSerializable(typeof(AuthShape))]
[JsonSerializable(typeof(ClusterShape))]
[JsonSerializable(typeof(CompactedShape))]
[JsonSerializable(typeof(DataScaleShape))]
[JsonSerializable(typeof(DeleteShape))]
[JsonSerializable(typeof(Dictionary<string, IEnumerable<string>>))]
[JsonSerializable(typeof(DoneShape))]
[JsonSerializable(typeof(EventShape))]
[JsonSerializable(typeof(Finding[]))]
[JsonSerializable(typeof(HashShape[]))]
[JsonSerializable(typeof(HealthShape[]))]
[JsonSerializable(typeof(IReadOnlyList<StatusRow>))]
[JsonSerializable(typeof(KeyShape))]
[JsonSerializable(typeof(LeadershipShape))]
[JsonSerializable(typeof(LeaseShape))]
[JsonSerializable(typeof(LeasesShape))]
[JsonSerializable(typeof(List<DefragmentedShape>))]
[JsonSerializable(typeof(LockShape))]
[JsonSerializable(typeof(MembersShape))]
[JsonSerializable(typeof(MirroredShape))]
[JsonSerializable(typeof(PerformanceShape))]
[JsonSerializable(typeof(PlanShape))]
[JsonSerializable(typeof(PromotionShape))]
[JsonSerializable(typeof(PutShape))]
[JsonSerializable(typeof(RangeShape))]
[JsonSerializable(typeof(RoleShape))]
[JsonSerializable(typeof(RollbackCommand.ReappliedShape))]
[JsonSerializable(typeof(RollbackCommand.RollbackSummary))]
[JsonSerializable(typeof(AuditCommand.VerifiedShape))]
[JsonSerializable(typeof(AuditCommand.ShownShape))]
[JsonSerializable(typeof(BackupCommand.VerifiedArchiveShape))]
[JsonSerializable(typeof(SavedShape))]
[JsonSerializable(typeof(SessionCommands.OutcomeShape))]
[JsonSerializable(typeof(SessionCommands.SessionShape))]
[JsonSerializable(typeof(SnapshotShape))]
[JsonSerializable(typeof(StandbyShape))]
[JsonSerializable(typeof(TxnShape))]
[JsonSerializable(typeof(UserShape))]
[JsonSerializable(typeof(UsagesShape))]
[JsonSerializable(typeof(HoldersShape))]
[JsonSerializable(typeof(Load.TopShape))]
[JsonSerializable(typeof(Past.ChangeShape))]
[JsonSerializable(typeof(Undo.UndoShape))]
[JsonSerializable(typeof(Undo.UndoStepShape))]
[JsonSerializable(typeof(DrillResult))]
[JsonSerializable(typeof(Checking.Watching.WatchRecord))]
[JsonSerializable(typeof(string[]))]
internal sealed partial class OutputJson : JsonSerializerContext
{
    /// <summary>On one line; what is null is left out.</summary>
    public static OutputJson Lines { get; } = new(new JsonSerializerOptions(JsonSerializerDefaults.Web)
    {
        DefaultIgnoreCondition = JsonIgnoreCondition.WhenWritingNull,
        Encoder = JavaScriptEncoder.UnsafeRelaxedJsonEscaping,
    });

    /// <summary>For people to read.</summary>
    public static OutputJson Indented { get; } = new(new JsonSerializerOptions { WriteIndented = true, PropertyNamingPolicy = JsonNamingPolicy.CamelCase });
}
