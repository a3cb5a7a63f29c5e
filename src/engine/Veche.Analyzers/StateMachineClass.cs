using Microsoft.CodeAnalysis;
using Microsoft.CodeAnalysis.Operations;

namespace Veche.Analyzers;

/// <summary>One state machine: follows the calls from Apply and its handlers through the project, and finds what they must not do.</summary>
internal sealed class StateMachineClass(ProjectCode code, CancellationToken cancellationToken)
{
    private readonly HashSet<ISymbol> _reached = new(SymbolEqualityComparer.Default);
    private readonly Stack<IOperation> _next = new();

    public IEnumerable<Diagnostic> Check(INamedTypeSymbol type)
    {
        foreach (IMethodSymbol method in type.GetMembers().OfType<IMethodSymbol>())
        {
            if (method.Name.Split('.').Last() == "Apply")
            {
                Reach(method);
            }

            // A handler is a part of Apply, though the constructor registers it.
            foreach (IOperation handler in code.BodiesOf(method, cancellationToken).SelectMany(static body => body.Descendants()).Where(IsHandler))
            {
                _next.Push(handler);
            }
        }

        while (_next.Count > 0)
        {
            foreach (Diagnostic found in _next.Pop().DescendantsAndSelf().SelectMany(Look))
            {
                yield return found;
            }
        }
    }

    private IEnumerable<Diagnostic> Look(IOperation operation)
    {
        if (ProcessState.RuleOf(operation) is { } broken)
        {
            yield return Found(broken, operation, operation is IInvocationOperation { TargetMethod: var method } ? method.Name : operation.Syntax.ToString());
        }

        if (MemberOf(operation) is not { } member)
        {
            if (UnorderedCollections.EnumeratedBy(operation) is { } unordered)
            {
                yield return Found(Rules.Order, unordered, unordered.Syntax.ToString());
            }
        }
        else if (ForbiddenMembers.RuleOf(member) is not { } rule)
        {
            Reach(member.OriginalDefinition);
        }
        else if (!IsPartOfSuch(operation, rule))
        {
            string type = member.ContainingType.Name;
            yield return Found(rule, operation, member is IMethodSymbol { MethodKind: MethodKind.Constructor } ? $"new {type}" : $"{type}.{member.Name}");
        }
    }

    private void Reach(ISymbol member)
    {
        if (!code.Declares(member) || !_reached.Add(member))
        {
            return;
        }

        foreach (IOperation body in code.BodiesOf(member, cancellationToken).Concat(code.InitializersRunBy(member, cancellationToken)))
        {
            _next.Push(body);
        }

        foreach (ISymbol other in code.RunInPlaceOf(member))
        {
            Reach(other.OriginalDefinition);
        }
    }

    private static Diagnostic Found(DiagnosticDescriptor rule, IOperation at, string what) => Diagnostic.Create(rule, at.Syntax.GetLocation(), $"'{what}'");

    private static bool IsHandler(IOperation operation) => operation is IDelegateCreationOperation
    {
        Parent.Parent: IInvocationOperation { TargetMethod: { Name: "Handle" or "MigrateTo", ContainingType.Name: "TypedStateMachine" } },
    };

    private static ISymbol? MemberOf(IOperation operation) => operation switch
    {
        IInvocationOperation call => call.TargetMethod,
        IMethodReferenceOperation method => method.Method,
        IPropertyReferenceOperation property => property.Property,
        IObjectCreationOperation made => made.Constructor,
        IBinaryOperation binary => binary.OperatorMethod,
        IConversionOperation conversion => conversion.OperatorMethod,
        _ => null,
    };

    /// <summary>Random.Shared.Next() breaks the rule once, and so does http.Send(new HttpRequestMessage()).</summary>
    private static bool IsPartOfSuch(IOperation operation, DiagnosticDescriptor rule)
    {
        for (IOperation? around = operation.Parent; around is not (null or IBlockOperation); around = around.Parent)
        {
            if (ForbiddenMembers.RuleOf(MemberOf(around)) == rule)
            {
                return true;
            }
        }

        return false;
    }
}
