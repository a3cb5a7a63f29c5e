namespace Veche.Simulation;

/// <summary>Something that must never happen, and did.</summary>
/// <param name="Property">Which promise it breaks, in a few words that never change.</param>
/// <param name="Detail">Who, when and what.</param>
/// <param name="TimeNs">Simulated time, in nanoseconds since the world began.</param>
internal sealed record Violation(string Property, string Detail, long TimeNs)
{
    /// <inheritdoc/>
    public override string ToString() => $"{Property} at {TimeNs / 1e9:F6} s: {Detail}";

    /// <summary>Runs a world, and returns what it violated; null for nothing.</summary>
    internal static Violation? Of(Action run, Func<long> nowNs)
    {
        try
        {
            run();
            return null;
        }
        catch (ViolationException exception)
        {
            return new Violation(exception.Property, exception.Detail, nowNs());
        }
#pragma warning disable CA1031 // Whatever the code under test throws is a finding, with the seed that shows it.
        catch (Exception exception)
#pragma warning restore CA1031
        {
            return new Violation($"an exception: {exception.GetType().Name}", exception.ToString(), nowNs());
        }
    }
}

/// <summary>Ends a simulation at the step that broke a promise.</summary>
internal sealed class ViolationException(string property, string detail) : Exception($"{property}: {detail}")
{
    public string Property { get; } = property;

    public string Detail { get; } = detail;
}
