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
        var told = await registers.PartitionDrillAsync(_samples.Count, cancellationToken);
        if (told is not null && _drill is not null && told.StartedAt != _drill.StartedAt)
        {
            // A new drill has started, so the skipped samples are needed too.
            _samples.Clear();
            told = await registers.PartitionDrillAsync(0, cancellationToken);
        }

        if (told is null)
        {
            _samples.Clear();
            return _drill = null;
        }

        if (told.Samples.Count > 0 || _drill is null || told.Phase != _drill.Phase || told.Phase != PartitionPhase.Ended)
        {
            _samples.AddRange(told.Samples);
            _drill = told with { Samples = [.. _samples] };
        }

        return _drill;
    }
}
