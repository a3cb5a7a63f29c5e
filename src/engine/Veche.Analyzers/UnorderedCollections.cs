using Microsoft.CodeAnalysis;
using Microsoft.CodeAnalysis.Operations;

namespace Veche.Analyzers;

/// <summary>
/// Collections whose order depends on hash codes, or on what has been removed from them: a member that was restored from a
/// snapshot enumerates them differently.
/// </summary>
internal static class UnorderedCollections
{
    private static readonly HashSet<string> Types =
    [
        "System.Collections.Hashtable",
        "System.Collections.Concurrent.ConcurrentBag`1",
        "System.Collections.Concurrent.ConcurrentDictionary`2",
        "System.Collections.Frozen.FrozenDictionary`2",
        "System.Collections.Frozen.FrozenSet`1",
        "System.Collections.Generic.Dictionary`2",
        "System.Collections.Generic.HashSet`1",
        "System.Collections.Immutable.ImmutableDictionary`2",
        "System.Collections.Immutable.ImmutableHashSet`1",
    ];

    /// <summary>What takes elements in the order in which they come, and keeps it.</summary>
    private static readonly HashSet<string> Keepers =
    [
        "System.String",
        "System.Collections.Generic.LinkedList`1",
        "System.Collections.Generic.List`1",
        "System.Collections.Generic.Queue`1",
        "System.Collections.Generic.Stack`1",
    ];

    /// <summary>Queries whose result does not depend on the order of what they are asked of.</summary>
    private static readonly HashSet<string> Indifferent =
    [
        "All", "Any", "Average", "Contains", "Count", "LongCount", "Max", "Min", "Order", "OrderBy", "OrderByDescending", "OrderDescending", "Sum",
        "ToDictionary", "ToHashSet",
    ];

    /// <summary>Queries whose result has the order of what they are asked of, so that it may still be sorted.</summary>
    private static readonly HashSet<string> Passing =
    [
        "AsEnumerable", "Cast", "Concat", "Distinct", "Except", "Intersect", "OfType", "Select", "SelectMany", "ToArray", "ToList", "Union", "Where",
    ];

    /// <summary>What is enumerated without an order by an operation; null when nothing is, or when it does not matter.</summary>
    public static IOperation? EnumeratedBy(IOperation operation) => operation switch
    {
        IForEachLoopOperation loop => Unordered(loop.Collection),
        ISpreadOperation spread => Unordered(spread.Operand),
        IArgumentOperation { Parent: IInvocationOperation query } first when IsQuery(query) =>
            query.Arguments[0] == first && OrderMatters(query) ? Unordered(first.Value) : null,
        IArgumentOperation { Parent: IInvocationOperation call } argument
            when Keepers.Contains(NameOf(call.TargetMethod.ContainingType)) && call.TargetMethod.Name != "Remove" =>
            Unordered(argument.Value),
        IArgumentOperation { Parent: IObjectCreationOperation made } argument when Keepers.Contains(NameOf(made.Type)) => Unordered(argument.Value),
        _ => null,
    };

    private static bool IsQuery(IInvocationOperation call) => NameOf(call.TargetMethod.ContainingType) == "System.Linq.Enumerable";

    private static bool OrderMatters(IInvocationOperation query)
    {
        if (Indifferent.Contains(query.TargetMethod.Name))
        {
            return false;
        }

        IOperation? user = query.Parent;
        while (user is IConversionOperation)
        {
            user = user.Parent;
        }

        return !(Passing.Contains(query.TargetMethod.Name)
            && user is IArgumentOperation { Parent: IInvocationOperation next }
            && IsQuery(next)
            && !OrderMatters(next));
    }

    private static IOperation? Unordered(IOperation value)
    {
        while (value is IConversionOperation conversion)
        {
            value = conversion.Operand;
        }

        // The keys and values of a ConcurrentDictionary are plain collections by their type.
        return IsUnordered(value.Type)
            || (value is IPropertyReferenceOperation { Property.Name: "Keys" or "Values", Instance: { } owner } && IsUnordered(owner.Type))
            ? value
            : null;
    }

    private static bool IsUnordered(ITypeSymbol? type) => type is not null && Types.Contains(NameOf(type));

    private static string NameOf(ITypeSymbol? type) => type is null ? string.Empty : $"{type.ContainingNamespace?.ToDisplayString()}.{type.MetadataName}";
}
