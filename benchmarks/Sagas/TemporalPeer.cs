using Cluster.Benchmarks.Servers;
using Temporalio.Activities;
using Temporalio.Client;
using Temporalio.Worker;
using Temporalio.Workflows;

namespace Cluster.Benchmarks.Sagas;

/// <summary>Temporal's development server with a SQLite file, and a worker in this process.</summary>
internal sealed class TemporalPeer(ServerProcess server, TemporalClient client) : IAsyncDisposable
{
    private const string Queue = "benchmark";

    private readonly CancellationTokenSource _stop = new();
    private Task _working = Task.CompletedTask;

    /// <summary>Prints a message and returns null if Temporal's CLI is not installed.</summary>
    public static async Task<TemporalPeer?> StartAsync(string folder, CancellationToken cancellationToken)
    {
        if (ServerProcess.Find("temporal") is not { } program)
        {
            Console.WriteLine("Temporal is not installed here: it is left out.");
            return null;
        }

        var port = FreePorts.Take(1)[0];
        var server = ServerProcess.Start(
            program,
            [
                "server", "start-dev", "--headless", "--ip", "127.0.0.1", "--port", $"{port}", "--db-filename",
                Path.Combine(folder, "temporal.db"), "--dynamic-config-value", "frontend.enableServerVersionCheck=false",
            ]);
        try
        {
            await server.ListensAsync(port, cancellationToken);
            var peer = new TemporalPeer(server, await TemporalClient.ConnectAsync(new($"127.0.0.1:{port}")));
            peer._working = peer.WorkAsync();
            return peer;
        }
        catch
        {
            await server.DisposeAsync();
            throw;
        }
    }

    public Task RunAsync(string id, bool isLocal) =>
        client.ExecuteWorkflowAsync((EmptyWorkflow workflow) => workflow.RunAsync(isLocal), new(id, Queue) { RequestEagerStart = true });

    public async ValueTask DisposeAsync()
    {
        await _stop.CancelAsync();
        await _working.ConfigureAwait(ConfigureAwaitOptions.SuppressThrowing);
        await server.DisposeAsync();
        _stop.Dispose();
    }

    private async Task WorkAsync()
    {
        using var worker = new TemporalWorker(
            client, new TemporalWorkerOptions(Queue).AddActivity(EmptyWorkflow.Skip).AddWorkflow<EmptyWorkflow>());
        await worker.ExecuteAsync(_stop.Token);
    }

    /// <summary>Three activities that do nothing.</summary>
    [Workflow]
    public sealed class EmptyWorkflow
    {
        private static readonly TimeSpan Timeout = TimeSpan.FromMinutes(1);

        [Activity]
        public static void Skip()
        {
        }

        [WorkflowRun]
        [System.Diagnostics.CodeAnalysis.SuppressMessage("Performance", "CA1822", Justification = "Temporal needs an instance method.")]
        public async Task RunAsync(bool isLocal)
        {
            for (var step = 0; step < 3; step++)
            {
                await (isLocal
                    ? Workflow.ExecuteLocalActivityAsync(() => Skip(), new() { StartToCloseTimeout = Timeout })
                    : Workflow.ExecuteActivityAsync(() => Skip(), new() { StartToCloseTimeout = Timeout }));
            }
        }
    }
}
