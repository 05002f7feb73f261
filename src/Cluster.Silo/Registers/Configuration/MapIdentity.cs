using System.Globalization;

namespace Cluster.Silo.Registers.Configuration;

/// <summary>
/// Tells maps of registers apart. Epochs count milliseconds when a map is founded, and rise far more slowly afterwards, so a later map
/// never uses an epoch of an earlier one: where only epochs are compared, replicas of different maps do not take each other for their own
/// either.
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

    /// <summary>Whether a replica that knows these epochs can be one of this map's.</summary>
    public bool CanHave(IEnumerable<long> epochs)
    {
        var first = FirstEpoch;
        return epochs.All(epoch => epoch == 0 || epoch >= first);
    }

    public override string ToString() => string.Create(CultureInfo.InvariantCulture, $"{FirstEpoch}/{Number:N}");
}
