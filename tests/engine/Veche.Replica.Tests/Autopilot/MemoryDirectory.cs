using Veche.Raft;
using Veche.Replica.Autopilot;

namespace Veche.Replica.Tests.Autopilot;

/// <summary>A data directory that notes each change.</summary>
internal sealed class MemoryDirectory : IAutopilotDirectory
{
    public List<string> Changes { get; } = [];

    public List<DataCopy> Copies { get; } = [];

    public AutopilotState? Saved { get; set; }

    public Exception? SaveFailure { get; set; }

    public bool IsAskedToLeave { get; set; }

    public AutopilotState? Load() => Saved;

    public void Save(AutopilotState state)
    {
        Saved = SaveFailure is null ? state : throw SaveFailure;
        Changes.Add($"{state.Id} is {state.Phase}");
    }

    public void Sync()
    {
        // Nothing here is lost at a power loss.
    }

    public void PutAside(MemberId member) => Changes.Add($"{member} goes aside");

    public IReadOnlyList<DataCopy> ReadCopies() => [.. Copies];

    public bool Exists(DataCopy copy) => Copies.Exists(other => other.Path == copy.Path);

    public void Delete(DataCopy copy) => Copies.RemoveAll(other => other.Path == copy.Path);
}
