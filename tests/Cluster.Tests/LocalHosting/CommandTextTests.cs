using Cluster.LocalHosting.Terminal;

namespace Cluster.Tests.LocalHosting;

public sealed class CommandTextTests
{
    [Theory]
    [InlineData("/home/me/shop/.cluster", "/home/me/shop", "cluster")]
    [InlineData("/home/me/shop/.cluster", "/home/me/shop/src/deep", "cluster")]
    [InlineData("/home/me/shop/.cluster", "/home/me", "cluster --data /home/me/shop/.cluster")]
    [InlineData("/home/me/shop/.cluster", "/home/me/shop-2", "cluster --data /home/me/shop/.cluster")]
    [InlineData("/tmp/try", "/tmp/try", "cluster --data /tmp/try")]
    public void Command_ForAFolderThatItWouldNotFind_NamesIt(string dataFolder, string workingDirectory, string expected) =>
        Assert.Equal(expected, CommandText.WithData("cluster", dataFolder, workingDirectory));

    [Fact]
    public void Quote_SuitsTheShellsOfTheSystem() =>
        Assert.Equal(OperatingSystem.IsWindows() ? "\"it's here\"" : @"'it'\''s here'", CommandText.Quote("it's here"));

    [Fact]
    public void Command_OfACheckout_RunsItsProjectFromWhereOneStands()
    {
        var program = Path.Combine(Repository.Root, "AppHost", "bin", "Debug", "net11.0");

        Assert.Equal($"dotnet run --project {Path.Combine("src", "Cluster.Cli")} --", CommandText.OfCheckout(program, Repository.Root));
        Assert.Equal("dotnet run --project Cluster.Cli --", CommandText.OfCheckout(program, Path.Combine(Repository.Root, "src")));
        Assert.Equal(
            $"dotnet run --project {CommandText.Quote(Path.Combine(Repository.Root, "src", "Cluster.Cli"))} --",
            CommandText.OfCheckout(program, Path.Combine(Path.GetTempPath(), "elsewhere")));
        Assert.Null(CommandText.OfCheckout(Path.GetTempPath(), Path.GetTempPath()));
    }
}
