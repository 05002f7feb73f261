using System.Diagnostics;
using System.Globalization;
using Cluster.Graphs;
using Cluster.TestKit.Silos;

namespace Cluster.Benchmarks.Graphs;

/// <summary>Runs jobs on one graph. The first job is "load".</summary>
internal interface IGraphContender : IAsyncDisposable
{
    string Name { get; }

    int[] Processes { get; }

    string[] Jobs { get; }

    Task RunAsync(string job, CancellationToken cancellationToken);

    /// <summary>A number from the last job's result, on which all contenders must agree.</summary>
    Task<double> AnswerAsync(CancellationToken cancellationToken);
}

internal sealed class ClusterGraph(SiloProcesses silos, ClusterClient client, string file) : IGraphContender
{
    public static readonly string[] AllJobs = ["load", "pagerank", "pagerank20", "components", "paths", "triangles"];

    private Graph? _graph;
    private double _answer;

    public string Name => silos.Silos.Count == 1 ? "Cluster" : $"Cluster, {silos.Silos.Count} silos";

    public int[] Processes => [.. silos.Silos.Select(silo => silo.Id)];

    public string[] Jobs => AllJobs;

    public async Task RunAsync(string job, CancellationToken cancellationToken)
    {
        if (job == "load" && _graph is not null)
            await _graph.DisposeAsync();
        _answer = job switch
        {
            "load" => (_graph = await client.Graphs.ReadAsync(file, null, cancellationToken)).Edges,
            "components" => (await _graph!.ConnectedComponents().RunAsync(cancellationToken: cancellationToken)).Count,
            "paths" => (await _graph!.ShortestPaths("0").RunAsync(cancellationToken: cancellationToken)).Count,
            "triangles" => (await _graph!.Triangles().TopAsync(10, cancellationToken))[0].Value,
            _ => (await _graph!.PageRank(rounds: job == "pagerank" ? null : 20).TopAsync(10, cancellationToken))[0].Value,
        };
    }

    public Task<double> AnswerAsync(CancellationToken cancellationToken) => Task.FromResult(_answer);

    public ValueTask DisposeAsync() => silos.DisposeAsync();
}

/// <summary>igraph or GraphX, in peers.py.</summary>
internal sealed class PeerGraph(string name, string python, string file, params string[] jobs) : IGraphContender
{
    private readonly Process _peer = Process.Start(
        new ProcessStartInfo(python, [Path.Combine(Repository.Root, "benchmarks/Graphs/peers.py"), name, file])
        {
            RedirectStandardInput = true,
            RedirectStandardOutput = true,
        })!;

    public string Name => name;

    public int[] Processes => [_peer.Id];

    public string[] Jobs => jobs;

    public Task RunAsync(string job, CancellationToken cancellationToken) => AskAsync(job, cancellationToken);

    public Task<double> AnswerAsync(CancellationToken cancellationToken) => AskAsync("answer", cancellationToken);

    public async ValueTask DisposeAsync()
    {
        using var peer = _peer;
        peer.StandardInput.Close();
        await peer.WaitForExitAsync();
    }

    private async Task<double> AskAsync(string request, CancellationToken cancellationToken)
    {
        await _peer.StandardInput.WriteLineAsync(request.AsMemory(), cancellationToken);
        return await _peer.StandardOutput.ReadLineAsync(cancellationToken) is { } line
            ? double.Parse(line, CultureInfo.InvariantCulture)
            : throw new InvalidOperationException($"{name} has ended. Its error is above.");
    }
}
