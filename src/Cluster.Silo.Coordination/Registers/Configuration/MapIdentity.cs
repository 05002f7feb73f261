using System.Globalization;

namespace Cluster.Silo.Registers.Configuration;

/// <summary>
/// Identifies a register map. A map's first epoch is its creation time in milliseconds, and epochs then rise far more slowly than the
/// clock. A later map therefore never reuses an earlier map's epochs, so even an epoch comparison distinguishes their replicas.
/// </summary>
/// <param name="FirstEpoch">The epoch that the map was founded with; 1 for maps of silos of 0.1.0.</param>
/// <param name="Number">Drawn at random.</param>
internal readonly record struct MapIdentity(long FirstEpoch, Guid Number)
{
    public static MapIdentity Parse(string text)
    {
        var slash = text.IndexOf('/', StringComparison.Ordinal);
        return new MapIdentity(
            long.Parse(text.AsSpan(0, slash), NumberStyles.None, CultureInfo.InvariantCulture), Guid.Parse(text.AsSpan(slash + 1)));
    }

    /// <summary>Whether a replica with these epochs can belong to this map.</summary>
    public bool CanHave(IEnumerable<long> epochs)
    {
        var first = FirstEpoch;
        return epochs.All(epoch => epoch == 0 || epoch >= first);
    }

    public override string ToString() => string.Create(CultureInfo.InvariantCulture, $"{FirstEpoch}/{Number:N}");
}
