using System.Globalization;
using Veche.Raft;
using Veche.Replica;
using Veche.Replica.Failures;

namespace Veche.Embedding.Testing.Checks;

/// <summary>One instance of the user's state machine. Every call is checked against the contract of <see cref="IStateMachine"/>.</summary>
internal sealed class Instance(IStateMachine machine, SimulatedMember member, CultureInfo? culture, bool readsShort) : IDisposable
{
    private bool _isClosed;

    public IStateMachine Machine => machine;

    public SimulatedMember Member => member;

    /// <summary>It runs the new code of a rolling deployment.</summary>
    public bool IsUpgraded { get; init; }

    /// <inheritdoc cref="Subject.Expected"/>
    public IReadOnlyList<Type> Expected { get; init; } = [];

    /// <summary>Of its process; null for that of the test.</summary>
    public CultureInfo? Culture => culture;

    /// <summary>How many entries it has applied.</summary>
    public int Position => (int)machine.Applied.Index;

    /// <summary>How many entries it has promised to keep across a crash.</summary>
    public long Flushed { get; private set; }

    public ApplyBatch Apply(IEnumerable<Committed> entries)
    {
        var batch = new ApplyBatch();
        foreach (Committed entry in entries)
        {
            batch.Add(entry);
        }

        if (batch.Count > 0)
        {
            Call("Apply", () => ApplyAndSkip(batch));
            Expect("Applied", machine.Applied, batch.Last, "Apply");
        }

        return batch;
    }

    public IStateImage Capture()
    {
        IStateImage image = Cultures.Call(culture, () => Violation.Guard("taking a snapshot", machine.Capture));
        Expect("The image's Applied", image.Applied, machine.Applied, "Capture");
        return image;
    }

    public byte[] Write(IStateImage image)
    {
        using var bytes = new SequentialStream();
        Call("taking a snapshot", () =>
        {
            using (image)
            {
                image.WriteTo(bytes);
            }
        });
        return bytes.ToArray();
    }

    public byte[] Save() => Write(Capture());

    public void Restore(byte[] snapshot, LogPosition position)
    {
        using var bytes = new SequentialStream(snapshot, readsShort);
        Call("loading a snapshot", () => machine.Restore(bytes, position));
        Expect("Applied", machine.Applied, position, "Restore");
    }

    public void Flush()
    {
        Call("Flush", machine.Flush);
        Flushed = machine.DurableIndex;
        if (Flushed != Position)
        {
            throw Violation.Contract("DurableIndex is wrong", $"After Flush, DurableIndex is {Flushed} and Applied is {machine.Applied}.");
        }
    }

    public void Tidy() => Call("Tidy", machine.Tidy);

    /// <summary>Disposes the state machine and leaves its directory.</summary>
    public void Close()
    {
        if (_isClosed)
        {
            return;
        }

        _isClosed = true;
        if (machine is IDisposable disposable)
        {
            disposable.Dispose();
        }
        else if (machine is IAsyncDisposable asyncDisposable)
        {
            asyncDisposable.DisposeAsync().AsTask().GetAwaiter().GetResult();
        }
    }

    public void Dispose()
    {
        Close();
        member.DeleteDirectory();
    }

    /// <summary>A command that throws and is rolled back fails at once. Results are compared, so one that does so at only some instances is found.</summary>
    private void ApplyAndSkip(ApplyBatch batch)
    {
        if (machine is not TypedStateMachine { IsolatesFailures: true } typed || Expected.Count == 0)
        {
            machine.Apply(batch);
            return;
        }

        typed.RollsBack = true;
        for (int i = 0; i < batch.Count; i++)
        {
            var one = new ApplyBatch();
            one.Add(batch.Entries[i]);
            try
            {
                machine.Apply(one);
            }
            catch (StateMachineFailedException failed) when (IsBadInput(failed) && !typed.HasFailedActivation)
            {
                one.Skip(0, failed.InnerException);
                machine.Apply(one);
            }

            batch.SetResult(i, one.ResultOf(0));
        }
    }

    private bool IsBadInput(StateMachineFailedException failed) =>
        failed.IsRolledBack && !LocalFailures.Include(failed.InnerException) && Expected.Any(type => type.IsInstanceOfType(failed.InnerException));

    private void Call(string what, Action call) => Cultures.Call(culture, () =>
    {
        Violation.Guard(what, call);
        return true;
    });

    private static void Expect(string what, LogPosition actual, LogPosition expected, string call)
    {
        if (actual != expected)
        {
            throw Violation.Contract(
                "Applied is wrong", $"{what} is {actual} after {call}, expected {expected}. It follows every entry, also those that are not commands.");
        }
    }
}
