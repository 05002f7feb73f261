using System.Text.RegularExpressions;

namespace Cluster.Tests.Architecture;

/// <summary>Keeps words that only this project would use out of its comments, messages, pages and names.</summary>
public sealed partial class WordingTests
{
    private static readonly (Regex Pattern, string Replacement)[] Rules =
    [
        (new Regex(@"(?<![A-Za-z])[Mm]ost[A-Z]"), "Max"),
        (Word("patience|impatience"), "timeout"),
        (Word("pace"), "interval"),
        (Word("hear|hears|heard"), "receive"),
        (Word("told|untold"), "notified or reported"),
        // Prose may tell two things apart, so this rule is for names.
        (new Regex(@"Tells?[A-Z(]"), "Notify"),
        (Word("anew"), "again"),
        (Word("mend|mends|mended"), "repair"),
        (Word("lets? go"), "release"),
        (Word("held up"), "blocked"),
        (Word("turns back|turned back"), "compensating"),
        (Word("in vain"), "without success"),
        (Word("truth values?"), "boolean"),
        (Word("nobody|somebody"), "the name of the actor"),
    ];

    [Theory]
    [InlineData("src")]
    [InlineData("tests")]
    [InlineData("samples")]
    [InlineData("benchmarks")]
    public void Source_UsesTheTermsOfTheField(string folder)
    {
        var files = LayoutTests.Walk(Path.Combine(Repository.Root, folder))
            .Where(file => !ExemptFiles().IsMatch(file))
            .Where(file => Path.GetExtension(file) is ".cs" or ".razor" or ".js" && !file.EndsWith(".min.js", StringComparison.Ordinal))
            .ToList();
        var findings = string.Join('\n', files.SelectMany(
            file => Check(File.ReadAllText(file)).Select(finding => $"{Path.GetRelativePath(Repository.Root, file)}:{finding}")));

        Assert.NotEmpty(files);
        Assert.True(findings.Length == 0, findings);
    }

    [Theory]
    [InlineData("const int MostRows = 1;", 1)]
    [InlineData("var _syncPatience = HeardBySequencer();", 2)]
    [InlineData("// The holder lets go, and begins anew.", 2)]
    [InlineData("bool IsHeldUp => TellOthers();", 2)]
    [InlineData("namespace Heartbeat; // At most one recommended InDoubtPatience.", 0)]
    [InlineData("void ReadByANewBuild<TOld>();", 0)]
    public void Check_FindsWordsInProseAndNames(string text, int expected) => Assert.Equal(expected, Check(text).Count());

    private static IEnumerable<string> Check(string source)
    {
        var text = FixedNames().Replace(source, "");
        return from rule in Rules
               from match in rule.Pattern.Matches(text)
               select $"{text.AsSpan(0, match.Index).Count('\n') + 1}: replace '{match.Value}' with {rule.Replacement}";
    }

    /// <summary>Matches whole words in prose, and the parts of a name in camel case.</summary>
    private static Regex Word(string words) =>
        new(
            $"(?:(?<![A-Za-z])|(?=[A-Z]))(?![A-Z][A-Z][a-z])(?i:{words.Replace(" ", " ?", StringComparison.Ordinal)})(?![a-z])",
            RegexOptions.Compiled);

    [GeneratedRegex(@"Cluster\.Released|WordingTests\.cs")]
    private static partial Regex ExemptFiles();

    /// <summary>Released names of the API, the wire, stored data and log events; the Unix account; names of libraries.</summary>
    [GeneratedRegex(
        """
        InDoubtPatience | Most(Steps|Frequent|Words|SignificantBits) | mostRounds | "patience" | patience\ (=\ null|\?\?)
        | Alias\("[^"]*"\) | TellWanted | MendSaga | NotTold | "nobody" | >nobody< | postgres\ or\ nobody | told\ I\ am\ dead
        """,
        RegexOptions.IgnorePatternWhitespace)]
    private static partial Regex FixedNames();
}
