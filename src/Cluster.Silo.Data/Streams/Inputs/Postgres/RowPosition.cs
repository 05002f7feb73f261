using System.Text.Json;
using System.Text.Json.Serialization;
using Cluster.Silo.Migrations;

namespace Cluster.Silo.Streams.Inputs.Postgres;

/// <summary>A fingerprint that detects when a table was truncated and its keys restarted.</summary>
/// <param name="Shape">A hash of the table's number and its columns' types.</param>
/// <param name="Files">A hash of the table's file number, which TRUNCATE, VACUUM FULL and some ALTER TABLE statements change.</param>
/// <param name="Sequence">A hash of the sequence's file number, which RESTART IDENTITY and ALTER SEQUENCE change.</param>
/// <param name="Writer">The transaction that wrote the last row that was read (<c>xmin</c>).</param>
internal readonly record struct TableMark(int Shape, int Files, int Sequence, uint Writer = 0);

/// <summary>How far a table has been read. It is stored as JSON.</summary>
/// <param name="Key">The rows up to this key have been read.</param>
/// <param name="Taken">If not 0, several rows have this key, and only this many of them have been read.</param>
/// <param name="Mark">The table at that time, if known.</param>
internal readonly record struct RowPosition(long Key, int Taken = 0, TableMark? Mark = null)
{
    public static RowPosition Start { get; } = new(long.MinValue);

    /// <summary>The stored <see cref="KeyGaps"/>, or null.</summary>
    [JsonIgnore(Condition = JsonIgnoreCondition.WhenWritingNull)]
    public long[]? Gaps { get; init; }

    public static RowPosition Parse(string text) => JsonSerializer.Deserialize<RowPosition>(RowPositionMigration.Apply(text));

    public string Write() => JsonSerializer.Serialize(this);
}
