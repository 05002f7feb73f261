using System.Xml.Linq;

namespace Cluster.Tests.Architecture;

/// <summary>The rules of CONTRIBUTING.md for files and folders.</summary>
public sealed class LayoutTests
{
    private const int MaxFiles = 25;
    private const int MaxColumns = 140;

    private static readonly string[] Files =
    [
        .. new[] { "src", "tests", "samples", "benchmarks", "AppHost", "ServiceDefaults" }
            .SelectMany(folder => Walk(Path.Combine(Repository.Root, folder))),
    ];

    [Fact]
    public void Folders_HoldAtMost25SourceFiles() => Assert.DoesNotContain(
        Files.Where(file => Path.GetExtension(file) is ".cs" or ".razor").CountBy(file => Relative(Path.GetDirectoryName(file)!)),
        folder => folder.Value > MaxFiles);

    [Fact]
    public void Lines_HaveAtMost140Columns() => Assert.Empty(
        from file in Files
        where Path.GetExtension(file) is ".cs" or ".razor"
        from line in File.ReadLines(file).Index()
        where line.Item.Length > MaxColumns
        select $"{Relative(file)}:{line.Index + 1}");

    [Fact]
    public void Projects_CompileNoSourceOfOtherProjects()
    {
        var borrowed =
            from project in Files
            where Path.GetExtension(project) == ".csproj"
            from item in XDocument.Load(project).Descendants("Compile").Attributes("Include")
            from path in item.Value.Split(';', StringSplitOptions.TrimEntries)
            let source = Relative(Path.GetFullPath(path, Path.GetDirectoryName(project)!))
            where !source.StartsWith("src/Shared/", StringComparison.Ordinal)
            where !source.StartsWith("tests/Shared/", StringComparison.Ordinal)
                || Relative(project).StartsWith("src/", StringComparison.Ordinal)
            select $"{Relative(project)}: {source}";

        Assert.Empty(borrowed);
    }

    internal static IEnumerable<string> Walk(string folder) => Directory.EnumerateDirectories(folder)
        .Where(inner => Path.GetFileName(inner) is not ("bin" or "obj"))
        .SelectMany(Walk)
        .Concat(Directory.EnumerateFiles(folder));

    private static string Relative(string path) => Path.GetRelativePath(Repository.Root, path).Replace('\\', '/');
}
