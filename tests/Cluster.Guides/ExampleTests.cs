namespace Cluster.Guides;

public sealed class ExampleTests
{
    public static TheoryData<string> Pages => [.. Directory
        .GetFiles(Path.Combine(Repository.Root, "docs"), "*.md", SearchOption.AllDirectories)
        .Append(Path.Combine(Repository.Root, "README.md"))
        .Concat(Directory.GetDirectories(Path.Combine(Repository.Root, "src")).SelectMany(folder => Directory.GetFiles(folder, "*.md")))
        .Select(path => Path.GetRelativePath(Repository.Root, path).Replace('\\', '/'))
        .Where(path => !path.StartsWith("docs/decisions/", StringComparison.Ordinal) && Page.HasExamples(Page.Read(path)))];

    [Theory]
    [MemberData(nameof(Pages))]
    public void Examples_OfAPage_Compile(string path)
    {
        var errors = Page.Compile(path, Page.Read(path));

        Assert.True(errors.Length == 0, string.Join('\n', errors));
    }

    [Fact]
    public void Example_ThatCallsAMissingMethod_IsReportedWithItsLine()
    {
        var errors = Page.Compile("page.md", "# Locks\n\n```csharp\nvar locks = cluster.Locks;\nawait locks.GrabAsync(\"orders\");\n```\n");

        Assert.Matches(@"^page\.md\(5,\d+\): error CS1061: .*GrabAsync", Assert.Single(errors));
    }
}
