using System.CommandLine;
using System.Reflection;
using Cluster.TestKit.Silos;

namespace Cluster.Benchmarks.Measuring;

/// <summary>More clusters for the same client: with another setting, or with the silos of another version.</summary>
internal sealed class BesideClusters : IAsyncDisposable
{
    public List<(string Name, SiloProcesses Silos, ClusterClient Client)> All { get; } = [];

    public static Option<string[]> CreateOption() => new("--beside")
    {
        Description = "Also measure silos with a variable, such as Cluster__Silo__Links=false, or another version's Cluster.Node.dll.",
        AllowMultipleArgumentsPerToken = true,
        DefaultValueFactory = _ => [],
    };

    public static string NameOf(string program) =>
        program == NodeAssembly.Path ? "Cluster" : $"silos of {AssemblyName.GetAssemblyName(program).Version!.ToString(3)}";

    public async Task StartAsync(string[] choices, int count, CancellationToken cancellationToken)
    {
        foreach (var choice in choices)
        {
            var (name, program, settings) = choice.Split('=', 2) is [var variable, var value]
                ? (choice.Split("__")[^1], NodeAssembly.Path, new Dictionary<string, string> { [variable] = value })
                : (NameOf(choice), Path.GetFullPath(choice), []);
            var silos = await SiloProcesses.StartAsync(program, count, cancellationToken, settings);
            All.Add((name, silos, await silos.ConnectAsync(cancellationToken)));
        }
    }

    public async ValueTask DisposeAsync() => await Task.WhenAll(All.Select(cluster => cluster.Silos.DisposeAsync().AsTask()));
}
