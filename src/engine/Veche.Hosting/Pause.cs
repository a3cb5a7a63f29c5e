namespace Veche.Hosting;

/// <summary>A wait that decides only how soon something is tried again. It takes real time, whatever the <see cref="MemberClock"/> shows.</summary>
internal static class Pause
{
    public static Task ForAsync(TimeSpan time, CancellationToken cancellationToken = default) => Task.Delay(time, TimeProvider.System, cancellationToken);

    public static Task ForAsync(long ms, CancellationToken cancellationToken = default) => ForAsync(TimeSpan.FromMilliseconds(ms), cancellationToken);
}
