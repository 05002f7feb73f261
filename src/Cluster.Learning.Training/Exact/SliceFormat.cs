namespace Cluster.Learning.Training;

/// <summary>
/// How the numbers of one column are cut into integers ("slices") of at most 2^20 in magnitude, whose products and sums a double holds
/// exactly.
/// </summary>
/// <remarks>
/// One slice keeps 20 bits below the column's largest magnitude, two keep 41 and three keep 62. Lower bits are rounded off each value.
/// Columns of small integers need one slice, and columns converted from <see cref="float"/> usually two.
/// </remarks>
/// <param name="Exponent">All magnitudes are at most two to this power.</param>
/// <param name="Slices">The number of slices: 1, 2 or 3.</param>
internal readonly record struct SliceFormat(int Exponent, int Slices)
{
    /// <summary>Bits of the first slice.</summary>
    public const int FirstBits = 20;

    /// <summary>Bits that each further slice adds: one more than the first, since rounding leaves at most a half.</summary>
    public const int FurtherBits = 21;

    /// <summary>A value is its integer times two to this power.</summary>
    public int Unit => Exponent - FirstBits - FurtherBits * (Slices - 1);

    /// <summary>The format with as many slices as the column's numbers need, up to <paramref name="max"/>.</summary>
    public static SliceFormat For(ColumnRange range, int max = 3)
    {
        var magnitude = Math.Max(Math.Abs(range.Smallest), Math.Abs(range.Largest));
        if (magnitude == 0 || !double.IsFinite(magnitude))
            return new SliceFormat(0, 1);

        // The factor that brings a value to its first slice would overflow for smaller bounds; numbers far below 2^-960 count as zero.
        var exponent = Math.Max(Math.ILogB(magnitude) + 1, -960);
        var slices = 1;
        while (slices < max && range.LowestBit < new SliceFormat(exponent, slices).Unit)
            slices++;
        return new SliceFormat(exponent, slices);
    }
}
