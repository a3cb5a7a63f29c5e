using System.Collections.Concurrent;
using Microsoft.CodeAnalysis;
using Microsoft.CodeAnalysis.Diagnostics;
using Microsoft.CodeAnalysis.Operations;

namespace Veche.Analyzers;

/// <summary>One state machine: what its methods do that Apply must not, and which of them Apply calls.</summary>
internal sealed class StateMachineClass
{
    private readonly ConcurrentQueue<KeyValuePair<ISymbol, Diagnostic>> _found = new();
    private readonly ConcurrentQueue<KeyValuePair<ISymbol, ISymbol>> _calls = new();
    private readonly ConcurrentQueue<ISymbol> _handlers = new();

    public void Watch(SymbolStartAnalysisContext type)
    {
        type.RegisterOperationAction(
            Look,
            OperationKind.Invocation,
            OperationKind.MethodReference,
            OperationKind.PropertyReference,
            OperationKind.ObjectCreation,
            OperationKind.FieldReference,
            OperationKind.Interpolation,
            OperationKind.Argument,
            OperationKind.Spread,
            OperationKind.Loop);
        type.RegisterSymbolEndAction(Report);
    }

    private void Look(OperationAnalysisContext context)
    {
        IOperation operation = context.Operation;
        ISymbol within = context.ContainingSymbol;
        if (HandleAround(operation) is { } handle)
        {
            // A handler is a part of Apply, though the constructor registers it. The method Handle stands for all handlers.
            within = handle;
            _handlers.Enqueue(handle);
        }

        if (ProcessState.RuleOf(operation) is { } broken)
        {
            Add(broken, operation, operation is IInvocationOperation { TargetMethod: var method } ? method.Name : operation.Syntax.ToString());
        }

        if (MemberOf(operation) is { } member)
        {
            if (ForbiddenMembers.RuleOf(member) is { } rule)
            {
                if (!IsPartOfSuch(operation, rule))
                {
                    Add(
                        rule,
                        operation,
                        member is IMethodSymbol { MethodKind: MethodKind.Constructor }
                            ? $"new {member.ContainingType.Name}"
                            : $"{member.ContainingType.Name}.{member.Name}");
                }
            }
            else
            {
                _calls.Enqueue(new(within, member.OriginalDefinition));
                if (member is IPropertySymbol property)
                {
                    foreach (IMethodSymbol accessor in new[] { property.GetMethod, property.SetMethod }.OfType<IMethodSymbol>())
                    {
                        _calls.Enqueue(new(within, accessor.OriginalDefinition));
                    }
                }
            }
        }
        else if (UnorderedCollections.EnumeratedBy(operation) is { } unordered)
        {
            Add(Rules.Order, unordered, unordered.Syntax.ToString());
        }

        void Add(DiagnosticDescriptor rule, IOperation at, string what) =>
            _found.Enqueue(new(within, Diagnostic.Create(rule, at.Syntax.GetLocation(), $"'{what}'")));
    }

    private void Report(SymbolAnalysisContext type)
    {
        ILookup<ISymbol, ISymbol> calls = _calls.ToLookup(static call => call.Key, static call => call.Value, SymbolEqualityComparer.Default);
        var called = new HashSet<ISymbol>(SymbolEqualityComparer.Default);
        var next = new Stack<ISymbol>(((INamedTypeSymbol)type.Symbol)
            .GetMembers()
            .Where(static member => member is IMethodSymbol && member.Name.Split('.').Last() == "Apply")
            .Concat(_handlers));
        while (next.Count > 0)
        {
            ISymbol method = next.Pop();
            if (called.Add(method))
            {
                foreach (ISymbol other in calls[method])
                {
                    next.Push(other);
                }
            }
        }

        foreach (KeyValuePair<ISymbol, Diagnostic> one in _found.Where(one => called.Contains(one.Key)))
        {
            type.ReportDiagnostic(one.Value);
        }
    }

    /// <summary>The method Handle of TypedStateMachine, when the operation is in a delegate that is passed to it.</summary>
    private static IMethodSymbol? HandleAround(IOperation operation)
    {
        for (IOperation? around = operation.Parent; around is not null; around = around.Parent)
        {
            if (around is IDelegateCreationOperation { Parent.Parent: IInvocationOperation { TargetMethod: var method } }
                && method is { Name: "Handle", ContainingType.Name: "TypedStateMachine" })
            {
                return method.OriginalDefinition;
            }
        }

        return null;
    }

    private static ISymbol? MemberOf(IOperation operation) => operation switch
    {
        IInvocationOperation call => call.TargetMethod,
        IMethodReferenceOperation method => method.Method,
        IPropertyReferenceOperation property => property.Property,
        IObjectCreationOperation made => made.Constructor,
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
