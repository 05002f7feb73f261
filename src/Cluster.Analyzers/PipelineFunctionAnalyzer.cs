using System.Collections.Generic;
using System.Collections.Immutable;
using System.Linq;
using Microsoft.CodeAnalysis;
using Microsoft.CodeAnalysis.Diagnostics;
using Microsoft.CodeAnalysis.Operations;

namespace Cluster.Analyzers;

/// <summary>
/// Reports captures in pipeline functions that cannot be sent to the silos: <c>this</c>, services, streams and locks. Such a pipeline would
/// throw when it starts.
/// </summary>
[DiagnosticAnalyzer(LanguageNames.CSharp)]
public sealed class PipelineFunctionAnalyzer : DiagnosticAnalyzer
{
    /// <summary>The diagnostic ID, for configuring its severity.</summary>
    public const string Id = "CLUSTER001";

    private static readonly string[] Datasets =
        ["Cluster.Data.Dataset`1", "Cluster.Data.GroupedDataset`2", "Cluster.Data.DatasetExtensions", "Cluster.Graphs.Graph"];

    private static readonly DiagnosticDescriptor Rule = new(
        Id,
        "A pipeline function captures a value that cannot be sent to the silos",
        "{0} cannot be sent to the silos, where this function runs: {1}. "
            + "Copy the value that you need into a local variable first, and use that.",
        "Usage",
        DiagnosticSeverity.Error,
        isEnabledByDefault: true);

    /// <inheritdoc />
    public override ImmutableArray<DiagnosticDescriptor> SupportedDiagnostics { get; } = [Rule];

    /// <inheritdoc />
    public override void Initialize(AnalysisContext context)
    {
        context.ConfigureGeneratedCodeAnalysis(GeneratedCodeAnalysisFlags.None);
        context.EnableConcurrentExecution();
        context.RegisterCompilationStartAction(start =>
        {
            var datasets = Datasets.Select(start.Compilation.GetTypeByMetadataName).OfType<INamedTypeSymbol>().ToList();
            if (datasets.Count > 0)
                start.RegisterOperationAction(operation => Check(operation, datasets), OperationKind.Invocation);
        });
    }

    private static void Check(OperationAnalysisContext context, List<INamedTypeSymbol> datasets)
    {
        var call = (IInvocationOperation)context.Operation;
        if (!datasets.Contains(call.TargetMethod.ContainingType.OriginalDefinition, SymbolEqualityComparer.Default))
            return;

        foreach (var argument in call.Arguments)
        {
            switch (Unwrap(argument.Value))
            {
                case IAnonymousFunctionOperation function:
                    new Use(context).Check(function);
                    break;
                case IMethodReferenceOperation { Method.MethodKind: MethodKind.LocalFunction } local
                    when LocalFunction(context, local, local.Method) is { } function:
                    new Use(context).Check(function);
                    break;
                case IMethodReferenceOperation
                {
                    Method.MethodKind: not MethodKind.LocalFunction,
                    Instance: IInstanceReferenceOperation self,
                }:
                    Report(context, self, "'this'", "it is an instance method");
                    break;
                default:
                    break;
            }
        }
    }

    private static IOperation Unwrap(IOperation value)
    {
        while (true)
        {
            switch (value)
            {
                case IDelegateCreationOperation creation:
                    value = creation.Target;
                    break;
                case IConversionOperation conversion:
                    value = conversion.Operand;
                    break;
                case IParenthesizedOperation parentheses:
                    value = parentheses.Operand;
                    break;
                default:
                    return value;
            }
        }
    }

    private static ILocalFunctionOperation? LocalFunction(OperationAnalysisContext context, IOperation at, IMethodSymbol method) =>
        method.DeclaringSyntaxReferences.FirstOrDefault()?.GetSyntax(context.CancellationToken) is { } syntax
            && at.SemanticModel is { } model && model.SyntaxTree == syntax.SyntaxTree
            ? model.GetOperation(syntax, context.CancellationToken) as ILocalFunctionOperation
            : null;

    private static void Report(OperationAnalysisContext context, IOperation at, string what, string why) =>
        context.ReportDiagnostic(Diagnostic.Create(Rule, at.Syntax.GetLocation(), what, why));

    /// <summary>Checks the captures of a function and of the local functions that it calls.</summary>
    private sealed class Use(OperationAnalysisContext context)
    {
        private readonly List<IOperation> _functions = [];
        private readonly HashSet<ISymbol?> _reported = new(SymbolEqualityComparer.Default);

        public void Check(IOperation function)
        {
            if (_functions.Exists(known => known.Syntax == function.Syntax))
                return;

            _functions.Add(function);
            foreach (var used in function.Descendants())
            {
                switch (used)
                {
                    case IInvocationOperation { TargetMethod.MethodKind: MethodKind.LocalFunction } call
                        when LocalFunction(context, call, call.TargetMethod) is { } called:
                        Check(called);
                        break;

                    // Only the containing instance is a capture, unlike the implicit receiver of an initializer or anonymous type.
                    case IInstanceReferenceOperation { ReferenceKind: InstanceReferenceKind.ContainingTypeInstance } self
                        when _reported.Add(null):
                        Report(context, self, "'this'", "it is an object of your program");
                        break;
                    case ILocalReferenceOperation { IsDeclaration: false, Local: { IsConst: false } local }:
                        CheckVariable(used, local, local.Type);
                        break;
                    case IParameterReferenceOperation { Parameter: var parameter }:
                        CheckVariable(used, parameter, parameter.Type);
                        break;
                    default:
                        break;
                }
            }
        }

        private void CheckVariable(IOperation at, ISymbol variable, ITypeSymbol type)
        {
            if (!IsOwn(variable) && Sending.Obstacle(type) is { } obstacle && _reported.Add(variable))
                Report(context, at, $"The variable '{variable.Name}'", obstacle);
        }

        /// <summary>Whether a variable is declared inside the function, and is therefore not captured.</summary>
        private bool IsOwn(ISymbol variable) => _functions.Exists(function => IsParameterIn(function, variable)
            || variable.DeclaringSyntaxReferences.Any(reference =>
                reference.SyntaxTree == function.Syntax.SyntaxTree && function.Syntax.FullSpan.Contains(reference.Span)));

        /// <summary>The parameter that the compiler makes from a query's range variable has no declaration of its own.</summary>
        private static bool IsParameterIn(IOperation function, ISymbol variable) => function.DescendantsAndSelf()
            .OfType<IAnonymousFunctionOperation>()
            .Any(lambda => SymbolEqualityComparer.Default.Equals(lambda.Symbol, variable.ContainingSymbol));
    }
}
