using System.Text.Json;
using Cluster.Cli.Connection;
using Cluster.Tests.Cli;

namespace Cluster.Tests.Learning;

/// <summary>Base class for tests that run <c>cluster learning</c> on the tables in tests/data/learning/pitfalls.</summary>
public abstract class PitfallTest(SharedLearningCluster shared) : TuningTest(shared)
{
    protected static string Table(string name) => LearningCluster.File($"pitfalls/{name}");

    protected static string Warnings(JsonElement document) => string.Join('\n', document.GetProperty("warnings").EnumerateArray());

    protected async Task<JsonElement> FitAsync(string file, string options) =>
        (await RunAsync(["fit", file, "--json", .. options.Split(' ')])).Document;

    protected async Task<JsonElement> PredictAsync(string model, string file) =>
        (await RunAsync("predict", model, file, "--json", "--output", Path.Combine(Folder, "out.csv"))).Document;

    private protected async Task<CliRun> RunAsync(params string[] args)
    {
        await using var appHost = await FakeAppHost.StartAsync();
        return await CliRun.RunAsync(
            appHost.Folder, ["learning", .. args], (_, _, _) => Task.FromResult(new ClusterConnection(Client)), cancellationToken: Token);
    }
}
