using System.Text.Json;

namespace Cluster.Benchmarks.Measuring;

/// <summary>A cluster that the installed CLI has started in a temporary folder.</summary>
internal sealed class ToolCluster(string tool) : IAsyncDisposable
{
    private readonly TemporaryFolder _folder = new();

    public string Folder => _folder.Path;

    public int Port { get; } = FreePorts.Take(1)[0];

    public int SqlPort { get; } = FreePorts.Take(1)[0];

    /// <summary>The password for both ports.</summary>
    public string Token { get; private set; } = "";

    public async Task StartAsync(string[] arguments, CancellationToken cancellationToken)
    {
        string[] up = ["up", "--detach", "--no-tour", "--port", $"{Port}", "--sql-port", $"{SqlPort}", .. arguments];
        await ToolRun.OutputAsync(Folder, tool, up, cancellationToken);
        Token = JsonSerializer.Deserialize<Dictionary<string, string>>(await RunAsync("env", "--json"))!["CLUSTER_TOKEN"];
    }

    /// <summary>Runs the CLI, and returns what it has printed.</summary>
    public Task<string> RunAsync(params string[] arguments) => ToolRun.OutputAsync(Folder, tool, arguments, CancellationToken.None);

    public async ValueTask DisposeAsync()
    {
        using (_folder)
        {
            if (Token is not "")
                await RunAsync("down");
        }
    }
}
