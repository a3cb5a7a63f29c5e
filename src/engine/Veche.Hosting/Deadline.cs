namespace Veche.Hosting;

/// <summary>A linked token source whose timer runs on a <see cref="MemberClock"/>. The framework has each of the two, but not both in one.</summary>
internal sealed class Deadline : CancellationTokenSource
{
    private readonly CancellationTokenRegistration _first;
    private readonly CancellationTokenRegistration _second;

    public Deadline(TimeProvider time, TimeSpan after, CancellationToken first, CancellationToken second)
        : base(after, time)
    {
        _first = first.UnsafeRegister(static deadline => ((Deadline)deadline!).Cancel(), this);
        _second = second.UnsafeRegister(static deadline => ((Deadline)deadline!).Cancel(), this);
    }

    /// <summary>Moves the deadline to so long from now.</summary>
#pragma warning disable RS0030 // This source's timer is one of the member's clock.
    public void Restart(TimeSpan after) => CancelAfter(after);
#pragma warning restore RS0030

    protected override void Dispose(bool disposing)
    {
        if (disposing)
        {
            _first.Dispose();
            _second.Dispose();
        }

        base.Dispose(disposing);
    }
}
