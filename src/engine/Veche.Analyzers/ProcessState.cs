using Microsoft.CodeAnalysis;
using Microsoft.CodeAnalysis.Operations;

namespace Veche.Analyzers;

/// <summary>What belongs to a process and not to the replicated state: its culture, its time zone, its static fields and objects changed in place.</summary>
internal static class ProcessState
{
    private static readonly HashSet<string> Formatted = ["Decimal", "Double", "Single", "DateTime", "DateTimeOffset", "DateOnly", "TimeOnly"];

    private static readonly HashSet<string> Sorting = ["Order", "OrderBy", "OrderByDescending", "OrderDescending", "ThenBy", "ThenByDescending"];

    private static readonly HashSet<string> Changing =
        ["Add", "AddOrUpdate", "AddRange", "Clear", "Dequeue", "Enqueue", "GetOrAdd", "Insert", "Pop", "Push", "Remove", "RemoveAt", "TryAdd", "TryRemove"];

    /// <summary>The rule that an operation breaks; null for none.</summary>
    public static DiagnosticDescriptor? RuleOf(IOperation operation) => operation switch
    {
        IInvocationOperation call when UsesCulture(call) => Rules.Culture,
        IInterpolationOperation { Parent: IInterpolatedStringOperation text } hole when IsFormatted(hole.Expression.Type)
            && text.Parent is not IConversionOperation { Type.Name: "FormattableString" } => Rules.Culture,
        IFieldReferenceOperation { Field.IsStatic: true } or IPropertyReferenceOperation { Property.IsStatic: true } when IsChanged(operation) => Rules.Static,
        IPropertyReferenceOperation { Property: { Name: "State", ContainingType.Name: "ImmutableStateMachine" } } state
            when state.Parent is not (IAssignmentOperation or IIncrementOrDecrementOperation) && IsChanged(state) => Rules.InPlace,
        _ => null,
    };

    private static bool UsesCulture(IInvocationOperation call)
    {
        IMethodSymbol method = call.TargetMethod;
        if (method.Parameters.Any(static parameter => parameter.Type.Name is "IFormatProvider" or "CultureInfo" or "StringComparison" or "IComparer"))
        {
            return false;
        }

        return method switch
        {
            { ContainingType.SpecialType: SpecialType.System_String } => method.Name is "ToLower" or "ToUpper" or "Compare" or "CompareTo"
                || (method.Name is "StartsWith" or "EndsWith" or "IndexOf" or "LastIndexOf" && IsString(method.Parameters[0].Type)),
            { ContainingType.Name: "Enumerable" } => Sorting.Contains(method.Name) && IsString(method.TypeArguments.Last()),
            { ContainingType.Name: "Convert", Parameters.Length: 1 } => IsString(method.Parameters[0].Type) && IsFormatted(method.ReturnType),
            _ => method.Name is "Parse" or "TryParse" or "ToString" && IsFormatted(method.ContainingType) && !HasRoundTripFormat(call),
        };
    }

    private static bool HasRoundTripFormat(IInvocationOperation call) =>
        call.Arguments.Any(static argument => argument.Value.ConstantValue.Value is "O" or "o" or "s" or "u");

    private static bool IsString(ITypeSymbol type) => type.SpecialType == SpecialType.System_String;

    private static bool IsFormatted(ITypeSymbol? type) => type is { ContainingNamespace.Name: "System" } && Formatted.Contains(type.Name);

    /// <summary>Whether it, or something inside it, is assigned or has elements added or removed. An immutable collection's Add returns a new one.</summary>
    private static bool IsChanged(IOperation place) => place.Parent switch
    {
        IAssignmentOperation assignment => assignment.Target == place,
        IIncrementOrDecrementOperation or IArgumentOperation { Parameter.RefKind: RefKind.Ref or RefKind.Out } => true,
        IMemberReferenceOperation member => member.Instance == place && IsChanged(member),
        IArrayElementReferenceOperation element => element.ArrayReference == place && IsChanged(element),
        IInvocationOperation { TargetMethod: var method } call => call.Instance == place && Changing.Contains(method.Name)
            && method.ContainingNamespace.Name is "Generic" or "Concurrent",
        _ => false,
    };
}
