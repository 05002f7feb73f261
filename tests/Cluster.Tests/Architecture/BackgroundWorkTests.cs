using System.Text.RegularExpressions;

namespace Cluster.Tests.Architecture;

public sealed partial class BackgroundWorkTests
{
    [Fact]
    public void Guide_ListsExactlyTheClassesWithALoopOrATimer()
    {
        var found =
            from silo in Directory.EnumerateDirectories(Path.Combine(Repository.Root, "src"), "Cluster.Silo*")
            from file in Directory.EnumerateFiles(silo, "*.cs", SearchOption.AllDirectories)
            where Path.GetRelativePath(silo, file).Split(Path.DirectorySeparatorChar)[0] is not ("bin" or "obj" or "Background")
            where Loop().IsMatch(File.ReadAllText(file))
            select Path.GetFileName(file).Split('.')[0];
        var listed =
            from line in File.ReadLines(Path.Combine(Repository.Root, "docs", "internals", "background-work.md"))
            where line.StartsWith("| `", StringComparison.Ordinal)
            from name in line.Split('|')[1].Split(',')
            select name.Trim(' ', '`');

        Assert.Equal(found.Distinct().Order(StringComparer.Ordinal), listed.Order(StringComparer.Ordinal));
    }

    [GeneratedRegex(@": (SiloLoop|BackgroundService|HourlySweep|DriverWatch)\b|Timer\(|\.NextTick\(|\(Schedule\.")]
    private static partial Regex Loop();
}
