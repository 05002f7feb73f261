using Cluster.Formats;
using Cluster.Learning.Serving;
using Cluster.Learning.Training;
using Cluster.Messaging.Hosting;
using Cluster.Silo;
using Cluster.Silo.Compute;
using Cluster.Silo.Files;
using Cluster.Silo.Graphs;
using Cluster.Silo.Stores;
using Cluster.Silo.Stores.Results;
using Microsoft.Extensions.Logging;
using Microsoft.Extensions.Options;

namespace Cluster.Learning.Running;

/// <summary>The services that all trainings on a silo share.</summary>
internal sealed partial class LearningServices(
    WorkerSet workers, SiloCalls<ILearningHost> hosts, NetworkRegistry networks, ILocalSiloDetails silo,
    IOptions<ClusterLearningOptions> options,
    MessageLimit messages, TimeProvider time, ILogger<LearningGrain> logger, FileGuard files, FileStores stores, FileCache cache,
    OutputGuard outputs, ModelLoader models, PregelCode pregel, MediaDecoders media, MemoryWatch watch)
{
    private int _driven;

    /// <summary>Serializes the data that a training's driver exchanges with silos and clients.</summary>
    public static Packer Packer { get; } =
        new(typeof(Work).Assembly, typeof(Work).Namespace!, typeof(FileGuard).Namespace!, typeof(GraphRun).Namespace!);

    public SiloCalls<ILearningHost> Hosts { get; } = hosts;

    public NetworkRegistry Networks { get; } = networks;

    /// <summary>The trainings that this silo drives or drove.</summary>
    public TrainingLog Trainings { get; } = new(time);

    /// <summary>This silo.</summary>
    public SiloAddress Here { get; } = silo.SiloAddress;

    public ClusterLearningOptions Options { get; } = options.Value;

    public FileGuard Files { get; } = files;

    public OutputGuard Outputs { get; } = outputs;

    public ModelLoader Models { get; } = models;

    public MediaDecoders Media { get; } = media;

    public PregelCode Pregel { get; } = pregel;

    public CachedStoreInputs Stores { get; } = new(stores, cache);

    public MessageLimit Messages { get; } = messages;

    public TimeProvider Time { get; } = time;

    public ILogger Logger { get; } = logger;

    public BlockCache Blocks { get; } = new(options.Value.MemoryBytes, time);

    /// <summary>The number of units that this silo processes concurrently.</summary>
    public int Threads => workers.Count;

    /// <summary>How many tasks are driven from this silo.</summary>
    public int Driven => Volatile.Read(ref _driven);

    /// <summary>The number of silos worth using for a <see cref="Work.Size"/>. A silo's share must also fit its cache.</summary>
    public int SilosFor(long size, int max) => Options.SplitBytes == 0
        ? max
        : (int)Math.Max(1, Math.Min(max, size / Math.Min(Options.SplitBytes, Options.MemoryBytes / 8)));

    /// <summary>Counts a task until the result is disposed.</summary>
    public IDisposable Drive()
    {
        Interlocked.Increment(ref _driven);
        return new Drives(this);
    }

    /// <summary>Runs a step of a training or a graph under the <see cref="MemoryWatch"/>.</summary>
    public async Task<T> WatchAsync<T>(bool isGraph, Func<CancellationToken, Task<T>> run, CancellationToken cancellationToken)
    {
        using var stop = CancellationTokenSource.CreateLinkedTokenSource(cancellationToken);
        var (name, remedy) = isGraph
            ? ("graph", "Filter the edges, use integers as IDs")
            : ("training", "Use fewer rows or columns, choose a smaller model");
        return await watch.RunAsync(name, remedy, () => run(stop.Token), stop.CancelAsync);
    }

    /// <summary>Runs units of work on this silo and merges their results.</summary>
    public async Task<Partial?> ComputeAsync(
        Work work, IReadOnlyCollection<int> units, TrainingMemory memory, CancellationToken cancellationToken)
    {
        using var stop = CancellationTokenSource.CreateLinkedTokenSource(cancellationToken);
        var gate = new Lock();
        Partial? merged = null;
        // Merge each result immediately, because it may take megabytes.
        var running = units.Select(unit => workers.RunAsync(
            () =>
            {
                if (work.Compute(unit, memory, stop.Token) is not { } result)
                    return;
                lock (gate)
                    merged = merged is null ? result : merged.Merge(result);
            },
            stop.Token)).ToList();
        try
        {
            foreach (var unit in running)
                await unit.ConfigureAwait(false);
            return merged;
        }
        finally
        {
            // After a failure the other units are of no use.
            await stop.CancelAsync().ConfigureAwait(false);
            await Task.WhenAll(running).ConfigureAwait(ConfigureAwaitOptions.SuppressThrowing);
        }
    }

    /// <summary>Returns the error message for the user. Logs every exception that a bug may have caused.</summary>
    public string Describe(Exception failure)
    {
        // A file may be missing on one machine only.
        if (failure is ResultException or LearningFailedException or MessageTooLargeException or MemoryExceededException)
            return failure.Message;
        if (failure is InputException { InnerException: TableException { Option: not null } unclear })
            return TrainingOptions.Explain(unclear);
        if (failure is InputException or StoreException)
            return $"{failure.Message} (on silo {silo.Name})";
        if (failure is TableException fault)
            return TrainingOptions.Explain(fault);
        if (failure is InvalidCellException)
            return failure.Message;

        // Trainers reject settings and data with these types, but a bug throws them too.
        if (failure is InvalidOperationException or ArgumentException or ArithmeticException)
        {
            Rejected(Logger, failure);
            return failure.Message;
        }

        Failed(Logger, failure);
        return $"The training failed with {failure.GetType().Name}: {failure.Message} The silos' logs have the whole error.";
    }

    private sealed class Drives(LearningServices services) : IDisposable
    {
        public void Dispose() => Interlocked.Decrement(ref services._driven);
    }

    [LoggerMessage(1, LogLevel.Error, "A training failed.")]
    private static partial void Failed(ILogger logger, Exception failure);

    [LoggerMessage(2, LogLevel.Warning, "A training failed, probably because of its settings or data. Its client has received the error.")]
    private static partial void Rejected(ILogger logger, Exception failure);
}
