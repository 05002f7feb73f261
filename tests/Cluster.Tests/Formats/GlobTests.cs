using Cluster.Formats;

namespace Cluster.Tests.Formats;

public sealed class GlobTests
{
    [Theory]
    [InlineData("*a*b", "aab", true)]
    [InlineData("*a?", "aab", true)]
    [InlineData("a?", "a", false)]
    [InlineData("a**b", "axb", true)]
    [InlineData("a*b", "a/b", false)]
    [InlineData("a/**/b", "a/b", true)]
    [InlineData("a/**/**/b", "a/x/y/b", true)]
    [InlineData("a/**/b", "a/.x/b", false)]
    [InlineData("a/**", "a", false)]
    [InlineData("*", ".a", false)]
    [InlineData(".*", ".a", true)]
    [InlineData("[0-9a-f]", "b", true)]
    [InlineData("[a-]", "-", true)]
    [InlineData("[]a]", "]", true)]
    [InlineData("[^a]", "b", false)]
    [InlineData("[!a]", "a", false)]
    [InlineData("[2026-01]", "5", false)]
    [InlineData("[*", "[a", true)]
    [InlineData("[*]", "a", false)]
    [InlineData(@"{a,b} (c)+\.*", @"{a,b} (c)+\.csv", true)]
    [InlineData("*a*a*a*a*a*a*a*a*a*a*a*a*a*a*a*a*b", "aaaaaaaaaaaaaaaaaaaaaaaaaaaaaaaaaaaaaaaaaaaaaaaaaaaaaaaaaaaa", false)]
    public void Pattern_WithSets_Matches(string pattern, string path, bool matches) =>
        Assert.Equal(matches, Glob.MeaningsOf(pattern, GlobOptions.None).Last().Matches(path));
}
