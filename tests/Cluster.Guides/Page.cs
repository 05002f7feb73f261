using System.Text;
using System.Text.RegularExpressions;
using Microsoft.CodeAnalysis;
using Microsoft.CodeAnalysis.CSharp;
using Microsoft.CodeAnalysis.CSharp.Syntax;

namespace Cluster.Guides;

/// <summary>Compiles the C# blocks of a Markdown page as one program.</summary>
internal static partial class Page
{
    private const string GivensFile = "tests/Cluster.Guides/Givens.md";

    private static readonly MetadataReference[] References = [.. ((string)AppContext.GetData("TRUSTED_PLATFORM_ASSEMBLIES")!)
        .Split(Path.PathSeparator)
        .Select(path => MetadataReference.CreateFromFile(path))];

    public static string Read(string path) => File.ReadAllText(Path.Combine(Repository.Root, path)).ReplaceLineEndings("\n");

    public static bool HasExamples(string text) => Block().IsMatch(text);

    /// <summary>Returns the compiler's errors and warnings, each with its line on the page.</summary>
    public static string[] Compile(string path, string text)
    {
        var givens = Read(GivensFile);
        var assumed = Block().Matches(givens)
            .Where(block => HeadingAbove(block) is "All pages" || HeadingAbove(block).Contains($"`{path}`"));
        var program = Join([
            .. assumed.Select(block => Parse(GivensFile, givens, block)),
            .. Block().Matches(text).Select(block => Parse(path, text, block))]);
        var options = new CSharpCompilationOptions(OutputKind.ConsoleApplication, nullableContextOptions: NullableContextOptions.Enable);
        return [.. CSharpCompilation.Create("Example", [CSharpSyntaxTree.ParseText(program)], References, options)
            .GetDiagnostics()
            // An example may declare a method or a parameter that it does not use. The SDK hides CS1701 as well.
            .Where(found => found.Severity >= DiagnosticSeverity.Warning && found.Id is not ("CS1701" or "CS8321" or "CS9113"))
            .Select(found => found.ToString())];

        string HeadingAbove(Match block) => Heading().Matches(givens[..block.Index])[^1].Groups[1].Value;
    }

    // Blank lines in front give every node the line number that it has on the page.
    private static CompilationUnitSyntax Parse(string path, string text, Match block)
    {
        var code = new string('\n', text.AsSpan(0, block.Groups[1].Index).Count('\n')) + block.Groups[1].Value;
        return CSharpSyntaxTree.ParseText(code, path: path).GetCompilationUnitRoot();
    }

    // Each block is a local function inside the previous one, so it can use earlier variables or declare them again.
    private static string Join(CompilationUnitSyntax[] blocks)
    {
        var program = new StringBuilder();
        Append(blocks.SelectMany(block => block.Usings).DistinctBy(directive => directive.ToString()));
        foreach (var block in blocks)
        {
            program.AppendLine("async Task Example() {");
            Append(block.Members.Where(member => member is GlobalStatementSyntax && !IsTest(member)));
        }

        program.AppendLine(new string('}', blocks.Length));
        var members = blocks.SelectMany(block => block.Members).ToList();
        Append(members.Where(member => member is not GlobalStatementSyntax).DistinctBy(member => member.ToString()));
        program.AppendLine("class Tests {");
        Append(members.Where(IsTest));
        return program.AppendLine("}").ToString();

        void Append(IEnumerable<SyntaxNode> nodes)
        {
            foreach (var node in nodes)
            {
                var place = node.GetLocation().GetLineSpan();
                program.AppendLine(provider: null, $"#line {place.StartLinePosition.Line + 1} \"{place.Path}\"\n{node}");
            }
        }
    }

    private static bool IsTest(MemberDeclarationSyntax member) =>
        member is GlobalStatementSyntax { Statement: LocalFunctionStatementSyntax { AttributeLists.Count: > 0 } };

    [GeneratedRegex("^```csharp\n(.*?)^```", RegexOptions.Multiline | RegexOptions.Singleline)]
    private static partial Regex Block();

    [GeneratedRegex("^## (.*)", RegexOptions.Multiline)]
    private static partial Regex Heading();
}
