using Cluster.LocalHosting.Arguments;
using Microsoft.Extensions.Configuration;

namespace Cluster.Tests.LocalHosting;

public sealed class AppHostArgumentsTests
{
    [Fact]
    public void Parse_Nothing_GivesTheDefaults()
    {
        var parsed = AppHostArguments.Parse([]);

        Assert.Equal(new AppHostOptions(), parsed.Options);
        Assert.Equal(Path.GetFullPath(".cluster"), parsed.Options.DataFolder);
        Assert.Empty(parsed.Configuration);
        Assert.False(parsed.IsHelp);
    }

    [Fact]
    public void Parse_EveryForm_ReachesOptionsAndConfiguration()
    {
        var parsed = AppHostArguments.Parse(
            [
                "--silos", "5", "--port=8080", "--no-tour", "--EMBEDDED=true", "--data", "/tmp/x", "--logs", "silo-2", "--plain", "false",
                "--ConnectionStrings:redis", "a:1",
            ]);

        Assert.Equal("5", parsed.Configuration["silos"]);
        Assert.Equal("8080", parsed.Configuration["port"]);
        Assert.Equal("true", parsed.Configuration["no-tour"]);
        Assert.Equal("a:1", parsed.Configuration["ConnectionStrings:redis"]);
        var folder = Path.GetFullPath("/tmp/x");
        Assert.Equal(new AppHostOptions { Embedded = true, DataFolder = folder, Logs = "silo-2", Plain = false }, parsed.Options);
    }

    [Fact]
    public void Parse_ARangeOfSilos_StartsWithTheFewest()
    {
        var settings = AppHostArguments.Parse(["--silos", "3..6"]).Configuration;

        Assert.Equal(("3", "3..6"), (settings["silos"], settings["scaling"]));
        Assert.Null(AppHostArguments.Parse(["--silos", "4"]).Configuration["scaling"]);
    }

    [Theory]
    [InlineData("-h")]
    [InlineData("-?")]
    [InlineData("--help")]
    public void Parse_Help_IsRecognised(string argument) => Assert.True(AppHostArguments.Parse([argument]).IsHelp);

    [Theory]
    [InlineData("--silos must be a number from 1 to 32. Got '0'.", "--silos", "0")]
    [InlineData("--silos must be a number from 1 to 32. Got 'many'.", "--silos=many")]
    [InlineData("--silos must be a number from 1 to 32. Got '33'.", "--silos", "3..33")]
    [InlineData("--silos 6..3 has the smaller number last. Use --silos 3..6.", "--silos", "6..3")]
    [InlineData("--port must be a number from 1 to 65535. Got '70000'.", "--port", "70000")]
    [InlineData("--silos needs a value: --silos N.", "--silos")]
    [InlineData("--silos needs a value: --silos N.", "--silos", "--no-tour")]
    [InlineData("--data needs a value: --data DIR.", "--data=")]
    [InlineData("--no-tour is a switch; it takes true, false or no value. Got 'yes'.", "--no-tour=yes")]
    [InlineData("--embedded and --garnet are mutually exclusive. Use only one of them.", "--embedded", "--garnet")]
    [InlineData("--embedded and --storage servers are mutually exclusive. Use only one of them.", "--embedded", "--storage", "servers")]
    [InlineData("--storage containers and --garnet are mutually exclusive. Use only one of them.", "--storage=containers", "--garnet")]
    [InlineData("--storage must be sqlite, servers or containers. Got 'postgres'.", "--storage", "postgres")]
    [InlineData("'up' is not an option. Options start with two hyphens; --help lists them.", "up")]
    public void Parse_AWrongCommandLine_SaysWhatIsWrongAndWhatIsRight(string message, params string[] args) =>
        Assert.Equal(message, Assert.Throws<AppHostArgumentException>(() => AppHostArguments.Parse(args)).Message);

    [Fact]
    public void Parse_AnUnknownOption_NamesTheKnownOnes()
    {
        var thrown = Assert.Throws<AppHostArgumentException>(() => AppHostArguments.Parse(["--silo", "3"]));

        Assert.StartsWith("--silo is unknown. Use --silos, --port,", thrown.Message, StringComparison.Ordinal);
    }

    [Fact]
    public void Help_ExplainsEveryOption()
    {
        var help = HelpText.Create();

        Assert.All(AppHostOption.All, option => Assert.Contains($"--{option.Name} ", help, StringComparison.Ordinal));
    }

    [Theory]
    [InlineData(null, "Host=db")]
    [InlineData("/home/me/.cluster", "")]
    public void ConnectionStrings_OfTheEnvironment_CountUnlessTheyAreThoseOfACluster(string? data, string expected)
    {
        var environment = new ConfigurationBuilder()
            .AddInMemoryCollection(new Dictionary<string, string?>
            {
                ["CLUSTER_DATA"] = data,
                ["ConnectionStrings:grains"] = "Host=db",
                ["silos"] = "5",
                ["port"] = "8080",
            })
            .Build();

        var settings = AppHostArguments.Parse(["--silos", "7"]).Over(environment);

        Assert.Equal(expected, settings["ConnectionStrings:grains"]);
        Assert.Equal(("7", "8080"), (settings["silos"], settings["port"]));
    }
}
