using System.Globalization;
using Cluster.Analyzers;
using Microsoft.CodeAnalysis;
using Microsoft.CodeAnalysis.CSharp;
using Microsoft.CodeAnalysis.Diagnostics;

namespace Cluster.Tests.Data;

/// <summary>Compares the analyzer's diagnostics for functions that cannot be sent with the errors at pipeline start.</summary>
public sealed class PipelineFunctionAnalyzerTests
{
    private const string Program = """
        using System; using System.Collections.Generic; using System.IO; using System.Linq; using System.Threading; using Cluster.Data;
        record Limit(int Least, string[] Cities);
        class Service { private int _calls; public int Next() => ++_calls; }
        class Program
        {
            private int _least = 3; private static readonly int Most = 5; private bool IsLong(string line) => line.Length > _least;
            void Run(Dataset<string> lines, int least, Limit limit, Service service, Stream stream, Lock gate, object lockObject,
                Func<string, bool> filter)
            {
                var cities = new HashSet<string> { "Bern" }; const int Fixed = 4; var pair = (Least: 1, Name: "x");
                    var made = new { Least = 2 };
                BODY;
            }
        }
        """;

    [LongestTheory]
    [InlineData("lines.Where(line => line.Length > _least)", "'this' cannot be sent to the silos")]
    [InlineData("lines.Where(IsLong)", "'this' cannot be sent to the silos")]
    [InlineData("lines.Select(line => service.Next())",
        "The variable 'service' cannot be sent to the silos, where this function runs: Service has a non-public field '_calls'")]
    [InlineData("lines.SelectMany((line, output) => stream.Write(line))", "The variable 'stream' cannot be sent")]
    [InlineData("lines.Where(line => stream.CanRead)", "The variable 'stream' cannot be sent")]
    [InlineData("lines.Where(line => { lock (gate) { return true; } })", "The variable 'gate' cannot be sent")]
    [InlineData("lines.Where(line => { lock (lockObject) { return true; } })", "The variable 'lockObject' cannot be sent")]
    [InlineData("lines.Where(line => filter(line))", "The variable 'filter' cannot be sent")]
    [InlineData("lines.GroupBy(line => line.Length).Select(g => new { g.Key, N = g.Count(x => x.Length > _least) })",
        "Copy the value that you need into a local variable first")]
    [InlineData("lines.Where(line => Local(line)); bool Local(string line) => stream.CanRead", "The variable 'stream' cannot be sent")]
    [InlineData("lines.Where(Local); bool Local(string line) => stream.CanRead", "The variable 'stream' cannot be sent")]
    [InlineData(
        "lines.Where(line => line.Length > least && limit.Cities.Contains(line) && cities.Contains(line) && pair.Least > Most "
        + "&& made.Least < Fixed)",
        null)]
    [InlineData(
        "lines.Select(line => new Limit(line.Length, [line]) { Least = 4 }).Where(limit => { var own = new MemoryStream(); "
        + "return own.CanRead; })",
        null)]
    [InlineData("_ = from line in lines select (line, from c in line group c by c % 2 into y select (y.Key, y.Count()))", null)]
    [InlineData("_ = from line in lines let own = new MemoryStream() where own.CanRead select line", null)]
    [InlineData("_ = from line in lines select (from c in line where stream.CanRead select c)", "The variable 'stream' cannot be sent")]
    [InlineData("_ = from outer in new[] { stream } select lines.Where(_ => outer.CanRead)", "The variable 'outer' cannot be sent")]
    [InlineData("new[] { 1 }.Where(number => number > _least && stream.CanRead)", null)]
    public async Task Function_ThatCannotBeSent_IsMarked_WithTheRemedy(string body, string? expected)
    {
        var compilation = CSharpCompilation.Create(
            "program",
            [
                CSharpSyntaxTree.ParseText(
                    Program.Replace("BODY", body, StringComparison.Ordinal), cancellationToken: TestContext.Current.CancellationToken),
            ],
            CompilerReferences.Get(),
            new CSharpCompilationOptions(OutputKind.DynamicallyLinkedLibrary));
        Assert.DoesNotContain(
            compilation.GetDiagnostics(TestContext.Current.CancellationToken), found => found.Severity == DiagnosticSeverity.Error);

        var found = await compilation.WithAnalyzers([new PipelineFunctionAnalyzer()])
            .GetAnalyzerDiagnosticsAsync(TestContext.Current.CancellationToken);

        if (expected is null)
            Assert.Empty(found);
        else
            Assert.Contains(expected, Assert.Single(found).GetMessage(CultureInfo.InvariantCulture), StringComparison.Ordinal);
    }
}
