using Cluster.TestKit.Silos;

namespace Cluster.Faults.Silos;

public sealed class PipelineUpgradeTests
{
    private static CancellationToken Token => TestContext.Current.CancellationToken;

    [Fact]
    public async Task TimeKeys_BesideASiloOfTheSecondRelease_KeepItsRuleWithAWarning()
    {
        var release = Environment.GetEnvironmentVariable("CLUSTER_SECOND_RELEASE");
        Assert.SkipWhen(release is null, "It needs a build of the second release in CLUSTER_SECOND_RELEASE, as .ci/full makes it.");
        using var folder = new TemporaryFolder();
        var input = folder.Write("days.jsonl", "\"2026-03-01T00:00:00\"\n\"2026-03-01T00:00:00Z\"\n\"2026-03-01T00:00:00Z\"\n");
        var output = folder.File("distinct.jsonl");
        var oldNode = Path.Combine(release, "src/Cluster.Node/bin/Debug/net10.0/Cluster.Node.dll");
        var settings = new Dictionary<string, string> { ["Cluster__Data__BytesPerSilo"] = "1" };
        await using var silos = await SiloProcesses.StartShippedAsync(Token, settings, count: 1, nodeAssembly: oldNode);
        await silos.AddAsync(1, Token, NodeAssembly.Path);

        Assert.Contains("DateTime keys of different kinds", Assert.Single(await RunAsync()), StringComparison.Ordinal);
        Assert.Equal(2, File.ReadLines(output).Count());

        silos.Silos[0].Stop();
        await Eventually.TrueAsync(() => silos.Silos[0].HasExited, "the old silo to stop");
        Assert.Empty(await RunAsync());
        Assert.Single(File.ReadLines(output));

        async Task<IReadOnlyList<string>> RunAsync() =>
            (await (await silos.ConnectAsync(Token)).Data.ReadJson<DateTime>(input).Distinct().WriteJsonAsync(output, Token)).Warnings;
    }
}
