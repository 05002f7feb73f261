using Cluster.Streams;

namespace Cluster.Benchmarks.Streams;

/// <summary>A stream that is stopped and deleted on disposal.</summary>
internal sealed class MeasuredStream(StreamJob job, CancellationToken cancellationToken) : IAsyncDisposable
{
    public StreamJob Job => job;

    public static async Task<MeasuredStream> StartAsync(StreamOutputs outputs, CancellationToken cancellationToken) =>
        new(await outputs.StartAsync("benchmark", cancellationToken), cancellationToken);

    public async Task<StreamStatus> WaitAsync(Func<StreamStatus, bool> condition)
    {
        for (; ; await Task.Delay(50, cancellationToken))
        {
            var status = await job.GetStatusAsync(cancellationToken);
            if (status.State == StreamState.Running ? condition(status) : throw new InvalidOperationException(status.Problem))
                return status;
        }
    }

    public async ValueTask DisposeAsync()
    {
        await job.StopAsync(cancellationToken);
        await job.ForgetAsync(cancellationToken);
    }
}
