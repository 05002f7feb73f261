using System.Text.Json;
using Cluster.Cli;
using Cluster.Cli.Connection;

namespace Cluster.Tests.Cli;

public sealed class ConnectTimeoutTests
{
    [Theory]
    [InlineData("00:00:01", ExitCode.NoCluster, "could be reached within 00:00:01")]
    [InlineData("60", ExitCode.Usage, "Give 00:00:01 to 01:00:00")]
    public async Task Command_TakesTheConfiguredTimeout(string timeout, int exitCode, string words)
    {
        await using var appHost = await FakeAppHost.StartAsync();
        appHost.WriteClientFile(JsonSerializer.Serialize(new Dictionary<string, string>
        {
            ["Orleans:ClusterId"] = "one",
            ["Orleans:ServiceId"] = "one",
            ["Orleans:Clustering:ProviderType"] = "Sqlite",
            ["Orleans:Clustering:ServiceKey"] = "db",
            ["ConnectionStrings:db"] = $"Data Source={Path.Combine(appHost.Folder, "no-silos.db")}",
            ["Cluster:Client:ConnectTimeout"] = timeout,
        }));

        var run = await CliRun.RunAsync(appHost.Folder, ["learning", "models", "--verbose"], ClusterConnection.OpenAsync);

        Assert.Contains(words, run.Error);
        Assert.Equal(exitCode, run.ExitCode);
    }
}
