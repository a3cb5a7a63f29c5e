using Veche.Archive;
using Veche.Raft;
using Veche.Replica;
using Veche.Replica.Integrity;

namespace Veche.Hosting.Archiving;

/// <summary>A scratch state machine. Its log has no hashes, so it is compared with the later bases, in the way in which members compare their states.</summary>
/// <param name="machine">Is disposed of with this.</param>
/// <param name="release">Called after that.</param>
internal sealed class VerifiedMachine(IStateMachine machine, Action? release = null) : IVerifiedState
{
    private readonly List<long> _sameAt = [];

    public IReplayedState State { get; } = new ReplayedMachine(machine);

    public bool DiffersFrom(IVerifiedState other)
    {
        (HashReport<byte> own, HashReport<byte> kept) = (Hash(), ((VerifiedMachine)other).Hash());
        bool isCompared = own.Format != StateHasher.NotCompared && own.Format == kept.Format;
        if (isCompared && own.Stored == kept.Stored)
        {
            _sameAt.Add(own.Index);
        }

        return isCompared && own.Stored != kept.Stored;
    }

    public int SameBetween(long first, long last) => _sameAt.Count(index => index >= first && index <= last);

    public IEnumerable<string> Findings() => [];

    public void Tidy()
    {
        while (machine.NeedsTidying)
        {
            machine.Tidy();
        }
    }

    public void Dispose()
    {
        (machine as IDisposable)?.Dispose();
        release?.Invoke();
    }

    private HashReport<byte> Hash() => new StateHasher(machine, StateComparison.AnyOrder).Capture(MemberId.None, 0, spillTo: null, CancellationToken.None)();
}
