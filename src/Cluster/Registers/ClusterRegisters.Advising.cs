using Cluster.Registers.Advising;

namespace Cluster.Registers;

/// <content>Recommends consistency levels from measurements.</content>
public sealed partial class ClusterRegisters
{
    /// <summary>
    /// Recommends the cheapest consistency levels that met a staleness and latency target, based on what the silos have measured since they
    /// started. The candidates, cheapest first, are weak, eventual, bounded by the target's age, and strong.
    /// </summary>
    /// <remarks>
    /// <para>The method uses probabilistically bounded staleness (Bailis et al., VLDB 2012). The result is an observation, not a guarantee,
    /// except that the bounded and strong levels enforce their staleness. A level with too few measurements is not recommended.</para>
    /// <para>Latencies cover all clients and are measured on the silo that each client is connected to, so they exclude the trip to that
    /// silo. Propagation time is measured between two silos' clocks, and is only as accurate as those clocks agree.</para>
    /// </remarks>
    /// <param name="target">The staleness and latency to meet.</param>
    /// <param name="cancellationToken">Cancels the wait.</param>
    /// <exception cref="ArgumentException">A value in the target is out of range.</exception>
    public async Task<ObservedAdvice> AdviseAsync(ObservedTarget target, CancellationToken cancellationToken = default)
    {
        ArgumentNullException.ThrowIfNull(target);
        target.Validate();
        return LevelAdvisor.Advise(target, await StatisticsAsync(cancellationToken).ConfigureAwait(false));
    }
}
