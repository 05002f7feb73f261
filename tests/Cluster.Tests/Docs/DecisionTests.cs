using System.Globalization;
using System.Text.RegularExpressions;

namespace Cluster.Tests.Docs;

/// <summary>Each decision states whether it still holds, and the index agrees.</summary>
public sealed partial class DecisionTests
{
    private static readonly string Folder = Path.Combine(Repository.Root, "docs", "decisions");

    [Fact]
    public void Status_OfEachDecision_IsAcceptedOrNamesAReplacement() =>
        Assert.All(ReadDecisions(), decision => Assert.Matches(ValidStatus(), decision.Status));

    [Fact]
    public void Index_ComparedWithThePages_HasTheSameTitlesAndStatuses()
    {
        var expected = ReadDecisions().Select(page => $"| {page.Number} | [{page.Title}]({page.FileName}) | {page.Status} |");
        var rows = File.ReadLines(Path.Combine(Folder, "README.md")).Where(line => IndexRow().IsMatch(line));

        Assert.Equal(expected.Order(StringComparer.Ordinal), rows.Order(StringComparer.Ordinal));
    }

    [Fact]
    public void Replacement_NamedInAStatus_IsALaterDecision()
    {
        var decisions = ReadDecisions();

        Assert.All(decisions, decision =>
        {
            var later = decisions.Where(other => other.Number > decision.Number).Select(other => $"[{other.Number}]({other.FileName})");
            Assert.Empty(Link().Matches(decision.Status).Select(link => link.Value).Except(later, StringComparer.Ordinal));
        });
    }

    private static Decision[] ReadDecisions()
    {
        var pages = Directory.EnumerateFiles(Folder, "*.md").Where(path => Path.GetFileName(path) != "README.md");
        var decisions = pages.Select(Read).ToArray();

        Assert.NotEmpty(decisions);
        Assert.Distinct(decisions.Select(decision => decision.Number));
        return decisions;
    }

    private static Decision Read(string path)
    {
        var name = Path.GetFileName(path);
        var header = Header().Match(File.ReadAllText(path).ReplaceLineEndings("\n"));
        Assert.True(header.Success, $"{name} must start with '# NUMBER. TITLE', followed by the paragraph 'Status: STATUS.'");

        var number = int.Parse(header.Groups["number"].Value, CultureInfo.InvariantCulture);
        return new Decision(number, header.Groups["title"].Value, name, header.Groups["status"].Value.Replace('\n', ' '));
    }

    [GeneratedRegex(@"\A# (?<number>\d+)\. (?<title>.+)\n\nStatus: (?<status>.+(\n.+)*)\.\n\n")]
    private static partial Regex Header();

    [GeneratedRegex(@"^(accepted|replaced by \[\d+\]\(\S+\).*|partly replaced by \[\d+\]\(\S+\) \(.+\))$")]
    private static partial Regex ValidStatus();

    [GeneratedRegex(@"^\| \d+ \|")]
    private static partial Regex IndexRow();

    [GeneratedRegex(@"\[[^\]]+\]\([^)\s]+\)")]
    private static partial Regex Link();

    private sealed record Decision(int Number, string Title, string FileName, string Status);
}
