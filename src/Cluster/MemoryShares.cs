using Cluster.Shared;

namespace Cluster;

/// <summary>
/// Divides a silo's memory, in bytes. The registers may fill their quota at any time. Data work in the silo, SQL workers and code workers
/// each size their buffers for about a quarter of the limit. Data that cannot spill may take what the others leave, up to a ceiling.
/// </summary>
/// <param name="Limit">The memory of the silo and its workers together.</param>
/// <param name="Heap">The largest heap that this process can have.</param>
internal sealed record MemoryShares(long Limit, long Heap)
{
    private const long MiB = 1 << 20;

    /// <summary>What a code worker takes beside its heap, with a margin.</summary>
    private const long WorkerOverhead = 128 * MiB;

    /// <summary>DuckDB fails on ordinary files with much less.</summary>
    private const long UsualQuery = 256 * MiB;

    /// <summary>The shares of this process. Only a code worker sets them, when it starts.</summary>
    public static MemoryShares Current { get; set; } = Of(
        ContainerMemory.Find()?.Limit,
        GC.GetGCMemoryInfo().TotalAvailableMemoryBytes,
        isHeapLimited: GC.GetConfigurationVariables().GetValueOrDefault("GCHeapHardLimit") is > 0L);

    /// <summary>Whether this process is a code worker, which has no replicas.</summary>
    public bool IsWorker { get; init; }

    public long Registers => Heap / 5 * 2;

    /// <summary>The live heap at which data work is stopped. The rest is for the collector, and for the time that stopping takes.</summary>
    public long Ceiling => IsWorker ? Heap : Heap / 3 * 2;

    /// <summary>The share of data work in this process.</summary>
    public long Data => IsWorker ? Heap / 2 : Heap / 3;

    public long TaskOutputs => Math.Clamp(Data / 2, 16 * MiB, 1024 * MiB);

    public long Training => Math.Max(Heap / 8, Buffer);

    /// <summary>The limit for a query's result, and for the pushed events that wait.</summary>
    public long Buffer => Math.Clamp(Data / 2, 16 * MiB, 256 * MiB);

    /// <summary>The limit for the objects that one operator must hold together: a key's items in a join, or a SQL stream's rows.</summary>
    public long Held => Data / 3 * 2;

    /// <summary>The limit for a stream's state as it is stored. Its objects and a snapshot's copies take six times that.</summary>
    public long StreamState => Heap / 9;

    /// <summary>The limit for what a stream reads in one epoch. The steps of a SQL stream copy that a dozen times.</summary>
    public long Epoch => Math.Min(Data / 16, 64 * MiB);

    /// <summary>How many queries share the quarter of the SQL workers.</summary>
    public int Queries => (int)Math.Clamp(Limit / 4 / UsualQuery, 2, 4);

    public long Query => Math.Max(Limit / 4 / Queries, 64 * MiB);

    /// <summary>The ceiling for all code workers together.</summary>
    public long CodeWorkers => Math.Max(Limit / 2, 3 * WorkerOverhead);

    /// <summary>A worker that fills its heap leaves room for a small one beside it.</summary>
    public long WorkerHeap => (CodeWorkers / 4 * 3) - WorkerOverhead;

    /// <summary>.NET gives a heap three quarters of its container, so a heap limit alone implies a container of 4/3 of it.</summary>
    public static MemoryShares Of(long? container, long heap, bool isHeapLimited) =>
        new(container ?? (isHeapLimited ? heap / 3 * 4 : heap), heap);

    /// <summary>The limit for the table of each task that runs.</summary>
    public long Table(int workers) => Math.Clamp(Data / 2 / Math.Max(1, workers), MiB, 256 * MiB);
}
