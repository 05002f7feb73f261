using Cluster.Registers;

namespace Cluster.Dashboard.Live;

/// <summary>Assembles a drill from incremental responses. Not thread-safe.</summary>
internal sealed class DrillFollower
{
    private readonly List<PartitionSample> _samples = [];
    private PartitionDrill? _drill;

    /// <summary>Fetches only the new samples, and returns the whole drill.</summary>
    public async Task<PartitionDrill?> ReadAsync(ClusterRegisters registers, CancellationToken cancellationToken)
    {
        var update = await registers.PartitionDrillAsync(_samples.Count, cancellationToken);
        if (update is not null && _drill is not null && update.StartedAt != _drill.StartedAt)
        {
            // A new drill has started, so the skipped samples are needed too.
            _samples.Clear();
            update = await registers.PartitionDrillAsync(0, cancellationToken);
        }

        if (update is null)
        {
            _samples.Clear();
            return _drill = null;
        }

        var hadEnded = update.Phase == PartitionPhase.Ended && _drill?.Phase == PartitionPhase.Ended;
        if (update.Samples.Count > 0 || !hadEnded)
        {
            _samples.AddRange(update.Samples);
            _drill = update with { Samples = [.. _samples] };
        }

        return _drill;
    }
}
