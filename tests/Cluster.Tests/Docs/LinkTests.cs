using System.Text.RegularExpressions;

namespace Cluster.Tests.Docs;

/// <summary>Links between the pages lead to a file, and to a heading in it.</summary>
public sealed partial class LinkTests
{
    [Fact]
    public void LinksOfAllPages_LeadToFilesAndHeadings()
    {
        var pages = Directory.EnumerateFiles(Path.Combine(Repository.Root, "docs"), "*.md", SearchOption.AllDirectories)
            .Concat(Directory.EnumerateFiles(Repository.Root, "*.md"))
            .Concat(Directory.EnumerateFiles(Path.Combine(Repository.Root, "samples"), "*.md"))
            .Concat(SourceFiles(Path.Combine(Repository.Root, "src")).Where(file => Path.GetExtension(file) == ".md"))
            .ToArray();

        Assert.NotEmpty(pages);
        Assert.Empty(pages.SelectMany(page => Link().Matches(Block().Replace(File.ReadAllText(page), ""))
            .Select(link => link.Groups[1].Value)
            .Where(link => !link.Contains("://", StringComparison.Ordinal) && !Exists(page, link))
            .Select(link => $"{Path.GetRelativePath(Repository.Root, page)}: {link}")));
    }

    [Theory]
    [InlineData("src")]
    [InlineData("deploy")]
    public void Pages_NamedInCommentsAndMessages_Exist(string folder) => Assert.Empty(
        from file in SourceFiles(Path.Combine(Repository.Root, folder))
        from page in PagePath().Matches(File.ReadAllText(file)).Select(match => match.Value)
        where !File.Exists(Path.Combine(Repository.Root, page))
        select $"{Path.GetRelativePath(Repository.Root, file)}: {page}");

    private static IEnumerable<string> SourceFiles(string folder) => Directory.EnumerateFiles(folder)
        .Where(file => Path.GetExtension(file) is ".cs" or ".razor" or ".md" or ".yaml")
        .Concat(Directory.EnumerateDirectories(folder)
            .Where(child => Path.GetFileName(child) is not ("bin" or "obj" or "node_modules"))
            .SelectMany(SourceFiles));

    private static bool Exists(string page, string link)
    {
        var parts = link.Split('#', 2);
        var file = parts[0].Length == 0
            ? page
            : Path.GetFullPath(Path.Combine(Path.GetDirectoryName(page)!, Uri.UnescapeDataString(parts[0])));
        return parts.Length == 1
            ? File.Exists(file) || Directory.Exists(file)
            : File.Exists(file)
                && Heading().Matches(Block().Replace(File.ReadAllText(file), ""))
                    .Any(heading => Anchor(heading.Groups[1].Value) == parts[1]);
    }

    /// <summary>Builds an anchor as GitHub does: lower case, no punctuation, hyphens for spaces.</summary>
    private static string Anchor(string heading) => NoLetter().Replace(heading.Trim().ToLowerInvariant(), "").Replace(' ', '-');

    [GeneratedRegex(@"\]\(([^)\s]+)\)")]
    private static partial Regex Link();

    [GeneratedRegex(@"(?<![\w/-])docs/[\w/-]+\.md")]
    private static partial Regex PagePath();

    [GeneratedRegex("^```.*?^```", RegexOptions.Multiline | RegexOptions.Singleline)]
    private static partial Regex Block();

    [GeneratedRegex("^#+ (.+)$", RegexOptions.Multiline)]
    private static partial Regex Heading();

    [GeneratedRegex(@"[^\w\- ]")]
    private static partial Regex NoLetter();
}
