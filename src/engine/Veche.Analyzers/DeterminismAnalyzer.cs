using System.Collections.Concurrent;
using System.Collections.Immutable;
using Microsoft.CodeAnalysis;
using Microsoft.CodeAnalysis.Diagnostics;

namespace Veche.Analyzers;

/// <summary>Warns about what makes members of a cluster differ, in the Apply of a state machine and in what it calls in the same project.</summary>
[DiagnosticAnalyzer(LanguageNames.CSharp)]
public sealed class DeterminismAnalyzer : DiagnosticAnalyzer
{
    /// <inheritdoc/>
    public override ImmutableArray<DiagnosticDescriptor> SupportedDiagnostics => Rules.All;

    /// <inheritdoc/>
    public override void Initialize(AnalysisContext context)
    {
        context.ConfigureGeneratedCodeAnalysis(GeneratedCodeAnalysisFlags.None);
        context.EnableConcurrentExecution();
        context.RegisterCompilationStartAction(static compilation =>
        {
            if (compilation.Compilation.GetTypeByMetadataName("Veche.Replica.IStateMachine") is { } stateMachine)
            {
                var code = new ProjectCode(compilation.Compilation);

                // Two state machines may call the same method.
                var reported = new ConcurrentDictionary<(string, Location), bool>();
                compilation.RegisterSymbolAction(
                    symbol =>
                    {
                        if (symbol.Symbol is INamedTypeSymbol type && type.AllInterfaces.Contains(stateMachine, SymbolEqualityComparer.Default))
                        {
                            foreach (Diagnostic found in new StateMachineClass(code, symbol.CancellationToken).Check(type))
                            {
                                if (reported.TryAdd((found.Id, found.Location), true))
                                {
                                    symbol.ReportDiagnostic(found);
                                }
                            }
                        }
                    },
                    SymbolKind.NamedType);
            }
        });
    }
}
