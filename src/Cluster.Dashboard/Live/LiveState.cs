using Cluster.Locks;
using Cluster.Registers;
using Cluster.Sagas;
using Cluster.Transactions;

namespace Cluster.Dashboard.Live;

/// <summary>
/// The process-wide view of the cluster. One watcher per source writes it, and every open page reads it, so more browser tabs add no load.
/// </summary>
internal sealed class LiveState
{
    public LiveState(TimeProvider time)
    {
        Resources = new(time, OnChanged);
        Silos = new(time, OnChanged);
        Jobs = new(time, OnChanged);
        Locks = new(time, OnChanged);
        Registers = new(time, OnChanged);
        Sagas = new(time, OnChanged);
        Transactions = new(time, OnChanged);
        Capabilities = Capability.All.ToDictionary(capability => capability, _ => new LiveValue<Capability.State>(time, OnChanged));
    }

    /// <summary>Raised after any of the readings changed, on the watcher's thread.</summary>
    public event Action? Changed;

    public LiveValue<IReadOnlyList<ResourceStatus>> Resources { get; }

    /// <summary>The silos in the membership table, including dead ones.</summary>
    public LiveValue<IReadOnlyList<SiloInfo>> Silos { get; }

    /// <summary>The newest jobs first, without their partitions.</summary>
    public LiveValue<IReadOnlyList<JobStatus>> Jobs { get; }

    /// <summary>Polled on demand for open pages.</summary>
    public LiveValue<LockPicture> Locks { get; }

    /// <summary>Polled on demand for open pages.</summary>
    public LiveValue<RegisterPicture> Registers { get; }

    /// <summary>Polled on demand for open pages.</summary>
    public LiveValue<TransactionStatistics> Transactions { get; }

    /// <summary>Polled on demand for open pages.</summary>
    public IReadOnlyDictionary<Capability, LiveValue<Capability.State>> Capabilities { get; }

    public History<TransactionStatistics, TransactionSample> TransactionHistory { get; } = new(TransactionSample.Between);

    public History<RegisterStatistics, RegisterSample> RegisterHistory { get; } = new(RegisterSample.Between);

    /// <summary>Polled on demand for open pages.</summary>
    public LiveValue<IReadOnlyList<SagaKind>> Sagas { get; }

    public History<LockStatistics, LockSample> LockHistory { get; } = new(LockSample.Between);

    public SiloHistory SiloHistory { get; } = new();

    public SettledRestarts SettledRestarts { get; } = new();

    public JobHistory JobHistory { get; } = new();

    private void OnChanged() => Changed?.Invoke();
}
