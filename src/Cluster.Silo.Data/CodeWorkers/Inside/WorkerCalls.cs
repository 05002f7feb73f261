using System.Collections.Concurrent;

namespace Cluster.Silo.Compute;

/// <summary>Runs the silo's calls in a code worker. The calls of a service interleave on one scheduler, as in a grain service.</summary>
internal sealed class WorkerCalls(IServiceProvider services) : ICodeWorker
{
    private readonly ConcurrentDictionary<string, TaskScheduler> _schedulers = [];
    private readonly ConcurrentDictionary<long, CancellationTokenSource> _running = [];

    public async Task<WorkerReply> CallAsync(long number, WorkerCall call)
    {
        try
        {
            return new(await RunAsync(call, SourceOf(number).Token));
        }
        catch (Exception e) when (!CanBeSent(e))
        {
            throw new ClusterException(e.Message);
        }
        finally
        {
            _running.TryRemove(number, out _);
        }
    }

    public Task CancelAsync(long number) => SourceOf(number).CancelAsync();

    public Task<object?> RunAsync(WorkerCall call, CancellationToken stop)
    {
        var scheduler = _schedulers.GetOrAdd(call.Service, _ => new ConcurrentExclusiveSchedulerPair().ExclusiveScheduler);
        return Task.Factory.StartNew(() => call.InvokeAsync(services, stop), CancellationToken.None, TaskCreationOptions.None, scheduler)
            .Unwrap();
    }

    /// <summary>The silo must never load the type of a user's exception, not even of an inner one.</summary>
    private static bool CanBeSent(Exception failure) => failure.InnerException is null
        && (failure.GetType().Namespace is "System" or "Cluster" or "Orleans.Runtime") && failure.GetType().IsPublic;

    private CancellationTokenSource SourceOf(long number) => _running.GetOrAdd(number, _ => new());
}
