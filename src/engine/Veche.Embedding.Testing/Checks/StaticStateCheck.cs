using Veche.Embedding.Testing.Values;
using Veche.Replica;

namespace Veche.Embedding.Testing.Checks;

/// <summary>
/// Reports static fields that Apply changes. Comparing members cannot find them all: the simulated ones share a process, so they agree on what a static
/// cache has kept, and real ones do not.
/// </summary>
internal sealed class StaticStateCheck(Subject subject)
{
    /// <summary>Bounds the time for large tables, which are then watched during the first commands of each cluster only.</summary>
    private const int MaxCopiedElements = 5_000;

    private int _copiedElements;

    public T Around<T>(IStateMachine machine, Func<T> apply)
    {
        if (_copiedElements > MaxCopiedElements)
        {
            return apply();
        }

        Dictionary<string, Value> before = Copy(machine);
        _copiedElements += before.Values.Sum(static value => value.Reachable().Count());
        T result = apply();
        foreach ((string name, Value now) in Copy(machine))
        {
            if (before.GetValueOrDefault(name) is { } was && !IsFirstUse(was, now) && Difference.Between(now, was).Any())
            {
                throw new Violation(SimulationFailure.Divergence, "Apply changes static state", $"{name} was {was}, and is {now}.")
                {
                    Cause = $"Apply changes the static field {name.Split('.')[1]}, which no snapshot restores, and which all instances in a process share. "
                        + "Make it an instance field, and save it. Ignore() a metric, or a cache that cannot affect a result.",
                };
            }
        }

        return result;
    }

    /// <summary>As of a table that is built when it is first needed.</summary>
    private static bool IsFirstUse(Value was, Value now) => was is { Kind: ValueKind.Scalar, Scalar: null } && now.Kind != ValueKind.Scalar;

    private Dictionary<string, Value> Copy(IStateMachine machine) => StaticFields.Of(machine.GetType()).Read(subject.IsIgnored)
        .DistinctBy(static field => field.Name)
        .ToDictionary(static field => field.Name, field => ValueCopier.Fields(field.Value, subject.IsIgnored));
}
