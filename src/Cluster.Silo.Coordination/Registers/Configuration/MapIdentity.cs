namespace Cluster.Silo.Registers.Configuration;

/// <summary>
/// Identifies a register map. A map's first epoch is its creation time in milliseconds, and epochs then rise far more slowly than the
/// clock. A later map therefore never reuses an earlier map's epochs, so even an epoch comparison distinguishes their replicas.
/// </summary>
/// <param name="FirstEpoch">The epoch that the map was founded with; 1 if 0.1.0 founded it.</param>
/// <param name="Number">Drawn at random, or derived from a record that 0.1.0 stored.</param>
[GenerateSerializer, Immutable, Alias("Cluster.Registers.MapIdentity")]
internal readonly record struct MapIdentity([property: Id(0)] long FirstEpoch, [property: Id(1)] Guid Number)
{
    /// <summary>Whether a replica with these epochs can belong to this map.</summary>
    public bool CanHave(IEnumerable<long> epochs)
    {
        var first = FirstEpoch;
        return epochs.All(epoch => epoch == 0 || epoch >= first);
    }
}
