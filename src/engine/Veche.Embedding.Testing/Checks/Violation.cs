using Veche.Replica;

namespace Veche.Embedding.Testing.Checks;

/// <summary>Ends a cluster or a script at the step that failed a check.</summary>
/// <param name="kind">Which check.</param>
/// <param name="title">The same for the same failure in another history.</param>
/// <param name="detail">Who, when and what.</param>
/// <param name="thrown">What the user's code threw.</param>
internal sealed class Violation(SimulationFailure kind, string title, string detail, Exception? thrown = null) : Exception(detail, thrown)
{
    public SimulationFailure Kind => kind;

    public string Title => title;

    /// <summary>It happened at the reference, so no snapshot or restart is to blame.</summary>
    public bool IsAtReference { get; set; }

    /// <summary>The cause, when the check itself knows it.</summary>
    public string? Cause { get; init; }

    public static Violation Divergence(string detail) => new(SimulationFailure.Divergence, "replicas diverge", detail);

    public static Violation Contract(string title, string detail) => new(SimulationFailure.BrokenContract, title, detail);

    /// <summary>Calls the user's code, and turns what it throws into a violation.</summary>
    public static T Guard<T>(string what, Func<T> call)
    {
        try
        {
            return call();
        }
        catch (Exception exception) when (exception is not Violation)
        {
            Exception thrown = exception is StateMachineFailedException { InnerException: { } inner } ? inner : exception;
            throw new Violation(SimulationFailure.Exception, $"{what} threw {thrown.GetType().Name}", thrown.Message, thrown);
        }
    }

    public static void Guard(string what, Action call) => Guard(what, () =>
    {
        call();
        return true;
    });
}
