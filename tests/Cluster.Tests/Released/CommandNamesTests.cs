using Cluster.Cli;

namespace Cluster.Tests.Released;

/// <summary>Scripts written for a released CLI keep working.</summary>
public sealed class CommandNamesTests
{
    [Fact]
    public void FieldsOfJson_ThatWereReleased_AreThere() => ReleasedNames.Read("command-json.txt").AssertKept(CommandNames.OfJson());

    [Fact]
    public void CommandsAndOptions_ThatWereReleased_AreThere() => ReleasedNames.Read("command-line.txt")
        .AssertKept(CommandNames.OfLine(
            new CommandLine(new Terminal { Output = TextWriter.Null, Error = TextWriter.Null, WorkingDirectory = "/" }).Root));

    [Theory]
    [InlineData("lock list: [].holders[].client string", null, "gone or changed")]
    [InlineData("lock list: [].holders[].client string", "lock list: [].holders[].client number", "gone or changed")]
    [InlineData("lock list: [].holders[].client string", "lock list: [].holders[].client string?", "gone or changed")]
    [InlineData(null, "lock break: --ticket VALUE!", "now has to be given")]
    [InlineData("lock list: --limit VALUE", "lock list: --limit VALUE!", "gone or changed")]
    public void Change_ThatBreaksAScript_IsFound(string? before, string? after, string expected)
    {
        var now = CommandNames.OfJson().Append("lock list: --limit VALUE").ToHashSet();
        var released = new ReleasedNames([.. now, "lock break: --reason VALUE!"]);
        Assert.True(before is null || now.Remove(before));
        now.Add("lock break: --reason VALUE!");
        if (after is not null)
            now.Add(after);

        Assert.Contains(released.Broken(now), line => line.StartsWith(expected, StringComparison.Ordinal));
    }

    [Theory]
    [InlineData("lock list: [].holders[].owner string?", "lock list: [].holders[].owner string")]
    [InlineData(null, "lock list: [].holders[].since string")]
    [InlineData("lock break: --reason VALUE!", "lock break: --reason VALUE")]
    [InlineData(null, "lock steal: --ticket VALUE!")]
    public void Change_ThatBreaksNoScript_IsAllowed(string? before, string after)
    {
        var now = CommandNames.OfJson().Append("lock break: --reason VALUE!").ToHashSet();
        var released = new ReleasedNames([.. now]);
        Assert.True(before is null || now.Remove(before));
        now.Add(after);

        Assert.Empty(released.Broken(now));
    }
}
