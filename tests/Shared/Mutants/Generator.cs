using Microsoft.CodeAnalysis;
using Microsoft.CodeAnalysis.CSharp;
using Microsoft.CodeAnalysis.CSharp.Syntax;

namespace Veche.Mutants;

/// <summary>
/// Finds every mutant of a file. Where possible, a mutant asks the switch only when the answer makes a difference,
/// such as when the operands of a comparison are equal. So few tests have to run for it.
/// </summary>
internal static class Generator
{
    private const string On = Switch.Call;

    public static IEnumerable<Mutant> MutantsOf(SemanticModel model) =>
        [.. MutantsOf(model.SyntaxTree.FilePath, model.SyntaxTree.GetRoot(), new WrongNames(model))];

    private static IEnumerable<Mutant> MutantsOf(string file, SyntaxNode root, WrongNames names) => root
        .DescendantNodes(static node => !IsLeftAlone(node))
        .Where(static node => !IsLeftAlone(node))
        .SelectMany(node => ChangesOf(node, names).Select(change => (Node: node, change.Text, change.Wraps)))
        .Select(found => new Mutant(
            file,
            found.Node.GetLocation().GetLineSpan().StartLinePosition.Line + 1,
            found.Text,
            found.Node.FirstAncestorOrSelf<MemberDeclarationSyntax>()!.GetLocation().GetLineSpan().Span,
            found.Wraps))
        .GroupBy(static mutant => mutant.Change)
        .SelectMany(static equal => equal.Select(static (mutant, i) => mutant with { Occurrence = i }));

    /// <summary>Constants, what runs once in a process, the texts of errors, and assertions, which do nothing in correct code.</summary>
    private static bool IsLeftAlone(SyntaxNode node) => node switch
    {
        AttributeListSyntax or ParameterSyntax or EnumDeclarationSyntax or ConstantPatternSyntax or RelationalPatternSyntax or CaseSwitchLabelSyntax => true,
        ThrowStatementSyntax or ThrowExpressionSyntax or InterpolatedStringExpressionSyntax => true,
        LocalDeclarationStatementSyntax local => local.IsConst,
        BaseFieldDeclarationSyntax field => field.Modifiers.Any(SyntaxKind.ConstKeyword) || field.Modifiers.Any(SyntaxKind.StaticKeyword),
        PropertyDeclarationSyntax { Initializer: not null } property => property.Modifiers.Any(SyntaxKind.StaticKeyword),
        ExpressionStatementSyntax { Expression: InvocationExpressionSyntax call } =>
            call.Expression.ToString() == "ArgumentNullException.ThrowIfNull",
        IfStatementSyntax { Else: null, Statement: BlockSyntax { Statements: [ThrowStatementSyntax { Expression: ObjectCreationExpressionSyntax error }] } } =>
            error.Type.ToString() == "InvariantBrokenException",
        _ => false,
    };

    private static IEnumerable<(string Text, Wrap[] Wraps)> ChangesOf(SyntaxNode node, WrongNames names)
    {
        if (names.For(node) is { } wrong)
        {
            yield return ($"{Mutant.WrongName}: {wrong} for {Code(node)}", [new(node.Span, $"({On} ? {wrong} : ", ")")]);
        }

        if (node is ExpressionStatementSyntax statement && !MayLeaveUnassigned(statement))
        {
            yield return ($"drop the statement: {Code(node)}", [new(node.Span, $"{{ if (!{On}) ", " }")]);
        }

        if (node is ExpressionSyntax && node.Parent is IfStatementSyntax && CanBeFalse(node))
        {
            yield return ($"never true: if ({Code(node)})", [new(node.Span, "((", $") && !{On})")]);
        }

        if (node.Parent is BinaryExpressionSyntax chain && !node.IsKind(chain.Kind()))
        {
            if (chain.IsKind(SyntaxKind.LogicalAndExpression) && !DeclaresInPattern(node))
            {
                yield return ($"drop the term: && {Code(node)}", [new(node.Span, "(", $" || {On})")]);
            }
            else if (chain.IsKind(SyntaxKind.LogicalOrExpression) && CanBeFalse(node))
            {
                yield return ($"drop the term: || {Code(node)}", [new(node.Span, "(", $" && !{On})")]);
            }
        }

        if (node is BinaryExpressionSyntax binary && !Declares(node) && MovedBoundary(binary) is { } moved)
        {
            yield return moved;
        }

        if (LoopBody(node) is { } body)
        {
            string head = string.Join(' ', node.SyntaxTree.GetText().ToString(new(node.SpanStart, body.SpanStart - node.SpanStart))
                .Split((char[]?)null, StringSplitOptions.RemoveEmptyEntries));
            yield return ($"end after one pass: {head}",
            [
                new(node.Span, $"{{ bool {Switch.Local} = false; ", " }"),
                new(body.Span, $"{{ if ({Switch.Local} && {On}) break; {Switch.Local} = true; ", " }"),
            ]);
        }
    }

    private static (string, Wrap[])? MovedBoundary(BinaryExpressionSyntax node)
    {
        string left = Code(node.Left), right = Code(node.Right), sign = node.OperatorToken.Text;
        if (sign is "+" or "-" && right == "1")
        {
            return ($"drop the {sign} 1: {Code(node)}", [new(node.Span, $"({On} ? {left} : ", ")")]);
        }

        if (sign switch { "<" => "<=", "<=" => "<", ">" => ">=", ">=" => ">", _ => null } is not { } other)
        {
            return null;
        }

        string changed = $"{left} {other} {right}";
        bool mayHaveEffects =
            node.DescendantNodes().Any(static inner => inner is InvocationExpressionSyntax or AssignmentExpressionSyntax or AwaitExpressionSyntax)
            || node.DescendantTokens().Any(static token => token.Text is "++" or "--");
        Wrap wrap = mayHaveEffects ? new(node.Span, $"({On} ? {changed} : ", ")")
            : other.EndsWith('=') ? new(node.Span, "(", $" || ({changed} && {On}))")
            : new(node.Span, "(", $" && ({changed} || !{On}))");
        return ($"{other} instead: {Code(node)}", [wrap]);
    }

    /// <summary>Not of an endless loop: the code after it may need what a pass sets, or may not exist.</summary>
    private static StatementSyntax? LoopBody(SyntaxNode node) => node switch
    {
        CommonForEachStatementSyntax loop => loop.Statement,
        ForStatementSyntax { Condition: { } condition } loop when !Declares(condition) => loop.Statement,
        WhileStatementSyntax { Condition: not LiteralExpressionSyntax } loop when !Declares(loop.Condition) => loop.Statement,
        WhileStatementSyntax { Condition: InvocationExpressionSyntax } loop => loop.Statement,
        _ => null,
    };

    // These three leave out most of what would read an unassigned variable. The build finds the rest.
    private static bool CanBeFalse(SyntaxNode condition) => !Declares(condition)
        || !condition.DescendantTokens().Any(token => token.Text == "||" || (token.Text is "not" or "!" && DeclaresInPattern(condition)));

    private static bool MayLeaveUnassigned(ExpressionStatementSyntax statement)
    {
        if (statement.DescendantNodes().Any(static node => node is DeclarationExpressionSyntax)
            || statement.DescendantTokens().Any(static token => token.Text == "out"))
        {
            return true;
        }

        if (statement.Expression is not AssignmentExpressionSyntax { OperatorToken.Text: "=" } assignment)
        {
            return false;
        }

        HashSet<string> targets =
            [.. (assignment.Left is TupleExpressionSyntax tuple ? tuple.Arguments.Select(static one => one.Expression) : [assignment.Left]).Select(Code)];
        return statement.FirstAncestorOrSelf<MemberDeclarationSyntax>()!.DescendantNodes().Any(node => node switch
        {
            VariableDeclaratorSyntax { Initializer: null } variable => targets.Contains(variable.Identifier.Text),
            ParameterSyntax parameter => parameter.Modifiers.Any(SyntaxKind.OutKeyword) && targets.Contains(parameter.Identifier.Text),
            SingleVariableDesignationSyntax { Parent: PatternSyntax } variable => targets.Contains(variable.Identifier.Text),
            _ => false,
        });
    }

    private static bool DeclaresInPattern(SyntaxNode node) =>
        node.DescendantNodes().Any(static inner => inner is SingleVariableDesignationSyntax { Parent: PatternSyntax });

    private static bool Declares(SyntaxNode node) => node.DescendantNodes().Any(static inner => inner is SingleVariableDesignationSyntax);

    /// <summary>On one line, without comments.</summary>
    private static string Code(SyntaxNode node) => string.Concat(node.DescendantTokens()
        .Select(static token => token.HasTrailingTrivia || token.GetNextToken().HasLeadingTrivia ? token.Text + " " : token.Text))
        .ReplaceLineEndings(" ").TrimEnd();
}
