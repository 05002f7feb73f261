using System.CommandLine;
using Cluster.TestKit.Silos;

namespace Cluster.Benchmarks.Measuring;

/// <summary>More clusters for the same client, each with another setting.</summary>
internal sealed class BesideClusters : IAsyncDisposable
{
    public List<(string Name, SiloProcesses Silos, ClusterClient Client)> All { get; } = [];

    public static Option<string[]> CreateOption() => new("--beside")
    {
        Description = "Also measure silos with a variable, such as Cluster__Silo__Links=false.",
        AllowMultipleArgumentsPerToken = true,
        DefaultValueFactory = _ => [],
    };

    public async Task StartAsync(string[] choices, int count, CancellationToken cancellationToken)
    {
        foreach (var choice in choices)
        {
            var settings = choice.Split('=', 2) is [var variable, var value]
                ? new Dictionary<string, string> { [variable] = value }
                : throw new ArgumentException($"--beside takes NAME=VALUE, and got '{choice}'.", nameof(choices));
            var silos = await SiloProcesses.StartAsync(NodeAssembly.Path, count, cancellationToken, settings);
            All.Add((choice.Split("__")[^1], silos, await silos.ConnectAsync(cancellationToken)));
        }
    }

    public async ValueTask DisposeAsync() => await Task.WhenAll(All.Select(cluster => cluster.Silos.DisposeAsync().AsTask()));
}
