using Microsoft.CodeAnalysis;
using Microsoft.CodeAnalysis.CSharp;
using Microsoft.CodeAnalysis.CSharp.Syntax;

namespace Veche.Mutants;

/// <summary>Finds what a slip would read in place of a variable or member: another of the same type. Takes the nodes of one file in their order.</summary>
internal sealed class WrongNames(SemanticModel model)
{
    private readonly List<(SyntaxNode Function, ISymbol Symbol)> _read = [];

    /// <summary>The code to read instead, or null.</summary>
    public string? For(SyntaxNode node)
    {
        if (!IsPath(node) || !IsRead(node) || model.GetSymbolInfo(node).Symbol is not { } symbol
            || TypeOf(symbol) is not { TypeKind: not TypeKind.Error, IsRefLikeType: false })
        {
            return null;
        }

        return node is MemberAccessExpressionSyntax access ? NextMember(access, symbol) : LastVariable(node, symbol);
    }

    private static bool IsPath(SyntaxNode node) => node is IdentifierNameSyntax || (node is MemberAccessExpressionSyntax access && IsPath(access.Expression));

    /// <summary>Not where the name itself matters, as in a tuple or in nameof.</summary>
    private static bool IsRead(SyntaxNode node) => node.Parent switch
    {
        ArgumentSyntax { Parent.Parent: InvocationExpressionSyntax { Expression: IdentifierNameSyntax { Identifier.Text: "nameof" } } } => false,
        ArgumentSyntax argument => argument.RefKindKeyword.IsKind(SyntaxKind.None) && argument.Parent is not TupleExpressionSyntax,
        AssignmentExpressionSyntax assignment => assignment.Right == node,
        BinaryExpressionSyntax or ConditionalExpressionSyntax or EqualsValueClauseSyntax or ReturnStatementSyntax or ArrowExpressionClauseSyntax => true,
        _ => false,
    };

    /// <summary>Null for a constant, and for a variable that may be unassigned.</summary>
    private static ITypeSymbol? TypeOf(ISymbol symbol) => symbol switch
    {
        ILocalSymbol { IsConst: false } local when local.DeclaringSyntaxReferences[0].GetSyntax()
            is VariableDeclaratorSyntax { Initializer: not null } or ForEachStatementSyntax => local.Type,
        IParameterSymbol { RefKind: not RefKind.Out } parameter => parameter.Type,
        IFieldSymbol { IsConst: false, IsImplicitlyDeclared: false } field => field.Type,
        IPropertySymbol { IsIndexer: false, GetMethod: not null } property => property.Type,
        _ => null,
    };

    private static bool CanReplace(ISymbol other, ISymbol symbol) =>
        other.Name != symbol.Name && SymbolEqualityComparer.Default.Equals(TypeOf(other), TypeOf(symbol));

    /// <summary>The one that the same function has read last.</summary>
    private string? LastVariable(SyntaxNode node, ISymbol symbol)
    {
        SyntaxNode function =
            node.Ancestors().First(static outer => outer is MemberDeclarationSyntax or AnonymousFunctionExpressionSyntax or LocalFunctionStatementSyntax);
        _read.Add((function, symbol));
        return _read.Where(read => read.Function == function).Select(static read => read.Symbol).Reverse().FirstOrDefault(other =>
            CanReplace(other, symbol) && model.LookupSymbols(node.SpanStart, name: other.Name).Contains(other, SymbolEqualityComparer.Default))?.Name;
    }

    /// <summary>The one that is declared next in its type, or else first. Types of libraries are left alone.</summary>
    private string? NextMember(MemberAccessExpressionSyntax access, ISymbol symbol)
    {
        ISymbol[] members = symbol.Locations.Any(static place => place.IsInSource) ? [.. symbol.ContainingType.GetMembers()] : [];
        ISymbol? next = members.SkipWhile(other => other.Name != symbol.Name).Concat(members).FirstOrDefault(other =>
            CanReplace(other, symbol) && other.CanBeReferencedByName && other.IsStatic == symbol.IsStatic
            && other.DeclaredAccessibility == symbol.DeclaredAccessibility);
        return next is null ? null : $"{string.Concat(access.Expression.DescendantTokens())}{access.OperatorToken.Text}{next.Name}";
    }
}
