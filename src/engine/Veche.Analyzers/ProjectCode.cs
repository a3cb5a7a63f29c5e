using System.Collections.Concurrent;
using Microsoft.CodeAnalysis;
using Microsoft.CodeAnalysis.Operations;

namespace Veche.Analyzers;

/// <summary>The source code of a project, by the members that it declares.</summary>
internal sealed class ProjectCode(Compilation compilation)
{
    private readonly ConcurrentDictionary<SyntaxTree, SemanticModel> _models = new();
    private readonly Lazy<INamedTypeSymbol[]> _types = new(() => [.. TypesIn(compilation.Assembly.GlobalNamespace)]);

    public bool Declares(ISymbol member) => SymbolEqualityComparer.Default.Equals(member.ContainingAssembly, compilation.Assembly);

    /// <summary>A local function has none of its own: it is a part of the body around it.</summary>
    public IEnumerable<IOperation> BodiesOf(ISymbol member, CancellationToken cancellationToken) =>
        member is IMethodSymbol { MethodKind: not MethodKind.LocalFunction } method
            ? (method.PartialImplementationPart ?? method).DeclaringSyntaxReferences
                .Select(declaration => OperationOf(declaration.GetSyntax(cancellationToken), cancellationToken))
                .OfType<IOperation>()
            : [];

    /// <summary>The initializers of the fields and properties of a constructor's type.</summary>
    public IEnumerable<IOperation> InitializersRunBy(ISymbol member, CancellationToken cancellationToken) =>
        member is IMethodSymbol { MethodKind: MethodKind.Constructor }
            ? member.ContainingType.GetMembers()
                .Where(static field => field is IFieldSymbol or IPropertySymbol && !field.IsStatic)
                .SelectMany(static field => field.DeclaringSyntaxReferences)
                .SelectMany(declaration => declaration.GetSyntax(cancellationToken).ChildNodes())
                .Select(node => OperationOf(node, cancellationToken))
                .OfType<ISymbolInitializerOperation>()
            : [];

    /// <summary>What a use of the member may run: a property's accessors, overrides, and implementations of an interface.</summary>
    public IEnumerable<ISymbol> RunInPlaceOf(ISymbol member) => member switch
    {
        IPropertySymbol property => new[] { property.GetMethod, property.SetMethod }.OfType<ISymbol>(),

        // EF Core calls the overrides of a context, such as SaveChanges(bool), from its own code.
        IMethodSymbol { MethodKind: MethodKind.Constructor, ContainingType: var context } when IsDbContext(context) =>
            context.GetMembers("SaveChanges").Where(static method => method.IsOverride),
        { ContainingType.TypeKind: TypeKind.Interface } =>
            from type in _types.Value
            from declared in type.AllInterfaces.SelectMany(implemented => implemented.GetMembers(member.Name))
            where SymbolEqualityComparer.Default.Equals(declared.OriginalDefinition, member)
            let implementation = type.FindImplementationForInterfaceMember(declared)
            where implementation is not null
            select implementation,
        { IsAbstract: true } or { IsVirtual: true } or { IsOverride: true } => _types.Value
            .SelectMany(type => type.GetMembers(member.Name).OfType<IMethodSymbol>())
            .Where(method => SymbolEqualityComparer.Default.Equals(method.OverriddenMethod?.OriginalDefinition, member)),
        _ => [],
    };

    private static bool IsDbContext(INamedTypeSymbol? type) => type is not null && (type.Name == "DbContext" || IsDbContext(type.BaseType));

    private static IEnumerable<INamedTypeSymbol> TypesIn(INamespaceOrTypeSymbol scope) =>
        scope.GetMembers().OfType<INamespaceOrTypeSymbol>().SelectMany(TypesIn).Concat(scope.GetTypeMembers());

#pragma warning disable RS1030 // Only files that Apply reaches are bound. An action for every operation would slow down the whole project.
    private IOperation? OperationOf(SyntaxNode node, CancellationToken cancellationToken) =>
        _models.GetOrAdd(node.SyntaxTree, tree => compilation.GetSemanticModel(tree)).GetOperation(node, cancellationToken);
#pragma warning restore RS1030
}
