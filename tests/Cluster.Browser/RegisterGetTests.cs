using System.Text.Json;
using Cluster.LocalHosting.Control;
using Microsoft.Extensions.DependencyInjection;

namespace Cluster.Browser;

/// <summary><c>cluster register get</c> tries the dashboard first, and falls back to the silos if it gets no full answer.</summary>
[Collection(ClusterCollection.Name)]
public sealed class RegisterGetTests(RunningCluster cluster)
{
    private static CancellationToken Cancel => TestContext.Current.CancellationToken;

    [Theory]
    [InlineData("get/a%2Fb ?#&+\\ 订单/../replicas", "text", false)]
    [InlineData("get/absent", null, false)]
    [InlineData("..", "no URL has this name", true)]
    public async Task Get_GivesWhatTheSilosGive(string name, string? value, bool needsSilos)
    {
        await cluster.HealthyAsync();
        using var host = await cluster.ConnectAsync();
        var register = host.Services.GetRequiredService<ClusterClient>().Registers.Get<string>(name);
        if (value is not null)
            await register.WriteAsync(value, cancellationToken: Cancel);

        var expected = await register.ReadAsync(cancellationToken: Cancel);
        var data = cluster.Control.Info.DataFolder;
        if (!needsSilos)
        {
            // With only this file, the CLI cannot start a cluster client.
            data = Directory.CreateDirectory(Path.Combine(cluster.Folder, $"without-client-{Guid.NewGuid():N}")).FullName;
            File.Copy(Path.Combine(cluster.Control.Info.DataFolder, ControlClient.FileName), Path.Combine(data, ControlClient.FileName));
        }

        // Retry, because the CLI waits only one second for the dashboard.
        var output = await Polling.UntilAsync(
            async () =>
            {
                await using var get = ProgramRun.Start(Repository.Cli, cluster.Folder, ["register", "get", name, "--json", "--data", data]);
                Assert.True(await get.HasEndedAsync());
                return get.Output;
            },
            said => !said.Contains("client.json", StringComparison.Ordinal),
            "an answer");

        var read = JsonSerializer.Deserialize<JsonElement>(output);
        Assert.Equal((name, value, expected.Version.ToString()), (Text("name"), Text("value"), Text("version")));
        Assert.Equal((expected.Exists, "Strong"), (read.GetProperty("exists").GetBoolean(), Text("level")));
        Assert.Equal($"{expected.VersionsBehind}", read.GetProperty("versionsBehind").ToString());
        Assert.Equal(value is null ? null : "String", Text("type"));

        string? Text(string field) => read.GetProperty(field).GetString();
    }
}
