using Cluster.Registers.Protocol;

namespace Cluster.Registers;

/// <content>Listings, status, statistics and partition drills.</content>
public sealed partial class ClusterRegisters
{
    /// <summary>The maximum time for which <see cref="StartPartitionDrillAsync"/> can isolate silos.</summary>
    public static readonly TimeSpan LongestCut = TimeSpan.FromSeconds(60);

    private IRegisterInspector Inspector => _grains.GetGrain<IRegisterInspector>(0);

    private IPartitionDrillGrain Drill => _grains.GetGrain<IPartitionDrillGrain>(0);

    /// <summary>
    /// Lists the existing registers whose names start with <paramref name="prefix"/>, with their replicas, ordered by name. Each replica is
    /// read separately. The call asks every silo, so it is meant for operators and tools, not for an application's hot path.
    /// If fewer than a majority of a register's replicas answer, the list may miss recent changes.
    /// </summary>
    /// <param name="prefix">The name prefix, compared ordinally.</param>
    /// <param name="limit">The maximum number of results.</param>
    /// <param name="cancellationToken">Cancels the wait.</param>
    /// <exception cref="QuorumUnreachableException">
    /// The cluster cannot currently serve registers, or no replica of some shard answered. The message gives the reason.
    /// </exception>
    public async Task<IReadOnlyList<RegisterStatus>> ListAsync(
        string prefix = "", int limit = 1000, CancellationToken cancellationToken = default)
    {
        ArgumentNullException.ThrowIfNull(prefix);
        ArgumentOutOfRangeException.ThrowIfNegativeOrZero(limit);
        return await Inspector.ListAsync(prefix, limit).WaitAsync(cancellationToken).ConfigureAwait(false);
    }

    /// <summary>
    /// Gets the status of a register's replicas, even if the register was deleted. Returns null if no reachable replica has any record of
    /// it.
    /// </summary>
    /// <param name="name">The name of the register.</param>
    /// <param name="type">The type of the register.</param>
    /// <param name="cancellationToken">Cancels the wait.</param>
    /// <exception cref="QuorumUnreachableException">Too few replicas replied to determine whether the register exists.</exception>
    /// <inheritdoc cref="Get" path="/exception"/>
    public async Task<RegisterStatus?> DescribeAsync(
        string name, RegisterType type = RegisterType.Value, CancellationToken cancellationToken = default)
    {
        var found = await Inspector.DescribeAsync(Checked(name)).WaitAsync(cancellationToken).ConfigureAwait(false);
        return found.FirstOrDefault(status => status.Type == type);
    }

    /// <summary>
    /// Gets the latency and staleness of each consistency level, as measured by the silos since they started. Unreachable silos are
    /// omitted.
    /// </summary>
    public Task<RegisterStatistics> StatisticsAsync(CancellationToken cancellationToken = default) =>
        Inspector.StatisticsAsync().WaitAsync(cancellationToken);

    /// <summary>Returns whether the cluster allows <see cref="StartPartitionDrillAsync"/>.</summary>
    public Task<bool> AllowsDrillsAsync(CancellationToken cancellationToken = default) =>
        Drill.IsAllowedAsync().WaitAsync(cancellationToken);

    /// <summary>
    /// Starts a drill that isolates some silos from the others, for register traffic only, and records how operations fare on both sides.
    /// </summary>
    /// <remarks>
    /// The minority side refuses strong operations and serves eventual ones. All silos converge after the partition heals. Applications
    /// that use registers during the drill experience the partition too. Each silo ends the partition on its own, even if the drill fails.
    /// </remarks>
    /// <param name="cutOff">The names of the silos on one side of the partition.</param>
    /// <param name="cutFor">The duration of the partition, from 1 s to <see cref="LongestCut"/>.</param>
    /// <param name="cancellationToken">Cancels the wait.</param>
    /// <exception cref="DrillRefusedException">
    /// Drills are not allowed (<c>Cluster:Registers:AllowDrills</c>), another drill is running, or the silos do not form one side of a
    /// partition.
    /// </exception>
    public async Task StartPartitionDrillAsync(
        IReadOnlyCollection<string> cutOff, TimeSpan cutFor, CancellationToken cancellationToken = default)
    {
        AmbientTransaction.ThrowIfInside(nameof(ClusterRegisters));
        ArgumentNullException.ThrowIfNull(cutOff);
        if (cutFor < TimeSpan.FromSeconds(1) || cutFor > LongestCut)
            throw new ArgumentOutOfRangeException(nameof(cutFor), cutFor, $"A partition must last 1 to {LongestCut.TotalSeconds:0} s.");
        if (await Drill.StartAsync([.. cutOff], cutFor).WaitAsync(cancellationToken).ConfigureAwait(false) is { } refusal)
            throw new DrillRefusedException(refusal);
    }

    /// <summary>
    /// Gets the progress of the latest partition drill. Returns null if there has been no drill, or if the silo that ran it is gone.
    /// </summary>
    /// <param name="samplesFrom">The number of samples to skip because the caller already has them.</param>
    /// <param name="cancellationToken">Cancels the wait.</param>
    internal Task<PartitionDrill?> PartitionDrillAsync(int samplesFrom = 0, CancellationToken cancellationToken = default)
    {
        ArgumentOutOfRangeException.ThrowIfNegative(samplesFrom);
        return Drill.DescribeAsync(samplesFrom).WaitAsync(cancellationToken);
    }
}
