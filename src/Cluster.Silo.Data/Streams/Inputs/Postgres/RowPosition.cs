using System.Globalization;

namespace Cluster.Silo.Streams.Inputs.Postgres;

/// <summary>A fingerprint that detects when a table was truncated and its keys restarted.</summary>
/// <param name="Shape">A hash of the table's number and its columns' types.</param>
/// <param name="Files">A hash of the table's file number, which TRUNCATE, VACUUM FULL and some ALTER TABLE statements change.</param>
/// <param name="Sequence">A hash of the sequence's file number, which RESTART IDENTITY and ALTER SEQUENCE change.</param>
/// <param name="Writer">The transaction that wrote the last row that was read (<c>xmin</c>).</param>
internal readonly record struct TableMark(int Shape, int Files, int Sequence, uint Writer = 0);

/// <summary>How far a table has been read.</summary>
/// <param name="Key">The rows up to this key have been read.</param>
/// <param name="Taken">If not 0, several rows have this key, and only this many of them have been read.</param>
/// <param name="Mark">The table at that time, if known.</param>
internal readonly record struct RowPosition(long Key, int Taken = 0, TableMark? Mark = null)
{
    public static RowPosition Start { get; } = new(long.MinValue);

    public static RowPosition Parse(string text)
    {
        var numbers = text.TrimEnd();
        var bits = text[numbers.Length..].Replace(' ', '0').Replace('\t', '1');
        int[] mark = [.. bits.Chunk(32).Select(part => Convert.ToInt32(new string(part), 2))];
        long[] parts = [.. numbers.Split('+').Select(part => long.Parse(part, CultureInfo.InvariantCulture))];
        return new(parts[0], (int)parts.ElementAtOrDefault(1), mark is [var a, var b, var c, var d] ? new(a, b, c, (uint)d) : null);
    }

    /// <summary>
    /// The key, then the mark's bits as spaces and tabs. Compatibility(0.2.0): Older silos parse a position as an integer, which may end in
    /// white space, so they can take the table over. They fail on a position between rows of one key.
    /// </summary>
    public override string ToString() => Key.ToString(CultureInfo.InvariantCulture) + (Taken > 0 ? $"+{Taken}" : "")
        + (Mark is var (a, b, c, d) ? $"{a:B32}{b:B32}{c:B32}{d:B32}".Replace('0', ' ').Replace('1', '\t') : "");
}
