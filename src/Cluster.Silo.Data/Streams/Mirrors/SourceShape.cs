using System.Text.Json.Serialization;
using Cluster.Silo.Streams.Inputs.Changes;
using Cluster.Streams;

namespace Cluster.Silo.Streams.Mirrors;

/// <summary>The definition of a copy's source. It is stored, so that a later one can be compared with it.</summary>
/// <param name="Columns">The key's columns in its order, and then the others.</param>
/// <param name="Keys">The number of columns in the key. Without a key, the log has whole old rows.</param>
/// <param name="Generated">See <see cref="ReplicatedTable.Generated"/>.</param>
/// <param name="LastColumn">See <see cref="ReplicatedTable.LastColumn"/>.</param>
/// <param name="Relations">The table itself, and then its partitions.</param>
internal sealed record SourceShape(
    SourceColumn[] Columns, int Keys, Dictionary<string, int> Generated, int LastColumn, SourceRelation[] Relations)
{
    [JsonIgnore]
    public IEnumerable<uint> Leaves => Relations.Where(relation => relation.IsLeaf).Select(relation => relation.Id);

    [JsonIgnore]
    public DatabaseColumn[] Layout =>
        Array.ConvertAll(Columns, one => new DatabaseColumn(one.Name, one.Type, one.Number, one.Default) { SourceType = one.SourceType });

    [JsonIgnore]
    public SourceShape WithoutGenerated => this with { Columns = Array.FindAll(Columns, column => column.Generation is null) };

    /// <summary>A column keeps the type that the user chose for it under an earlier name.</summary>
    /// <exception cref="ClusterException">A column cannot be read as the type that the user chose.</exception>
    public static SourceShape Of(ReplicatedTable table, DatabaseTable? listed, SourceShape? before)
    {
        var columns = Array.ConvertAll(table.Columns, read =>
        {
            var chosen = before?.Find(read.Number) is { } old ? old.Chosen : listed?.ChosenFor(read.Column.Name);
            return new SourceColumn(read.Number, read.Column.Name, read.TypeId, TextRows.TypeOf(read.Column, chosen), read.Writer)
            {
                Chosen = chosen,
                SourceType = TextRows.SourceTypeOf(read.Column, chosen),
                Cast = read.IsKey ? read.Cast : null,
                IsPadded = TextRows.IsPadded(read.Column),
                IsEnum = read.IsEnum,
                Generation = read.Generation?.Id,
                Labels = read.Labels is [] ? null : read.Labels,
            };
        });
        var relations = Array.ConvertAll(table.Relations, relation => new SourceRelation(
            relation.Id, relation.Link, relation.File, relation.IsLeaf, relation.Parent,
            Array.Find(columns, column => column.Name == relation.BoundColumn)?.Number ?? 0, relation.Bound));
        return new(columns, table.Keys.Length, table.Generated, table.LastColumn, relations);
    }

    public SourceColumn? Find(int number) => Array.Find(Columns, column => column.Number == number);
}

/// <summary>A column of a source. <c>Type</c> is its type in DuckDB. <see cref="ReplicatedColumn"/> explains the other members.</summary>
internal sealed record SourceColumn(int Number, string Name, uint TypeId, string Type, uint Writer)
{
    [JsonIgnore(Condition = JsonIgnoreCondition.WhenWritingDefault)]
    public string? Chosen { get; init; }

    /// <inheritdoc cref="DatabaseColumn.SourceType"/>
    [JsonIgnore(Condition = JsonIgnoreCondition.WhenWritingDefault)]
    public string? SourceType { get; init; }

    /// <summary>For a column that was added after the snapshot, its value in the earlier rows.</summary>
    [JsonIgnore(Condition = JsonIgnoreCondition.WhenWritingDefault)]
    public string? Default { get; init; }

    /// <summary>Set for a column of the key.</summary>
    [JsonIgnore(Condition = JsonIgnoreCondition.WhenWritingDefault)]
    public string? Cast { get; init; }

    [JsonIgnore(Condition = JsonIgnoreCondition.WhenWritingDefault)]
    public bool IsPadded { get; init; }

    [JsonIgnore(Condition = JsonIgnoreCondition.WhenWritingDefault)]
    public bool IsEnum { get; init; }

    [JsonIgnore(Condition = JsonIgnoreCondition.WhenWritingDefault)]
    public int[]? Labels { get; init; }

    /// <summary>For a generated column, the ID of its expression.</summary>
    [JsonIgnore(Condition = JsonIgnoreCondition.WhenWritingDefault)]
    public string? Generation { get; init; }

    /// <summary>Delta Lake has no infinite times.</summary>
    public Func<string, string?> NewConversion() => TextRows.ConversionOf(Type, IsPadded, allowsInfinity: false);
}

/// <summary>See <see cref="ReplicatedRelation"/>. <c>Column</c> is the number of the column that <c>Bound</c> refers to, or 0.</summary>
internal sealed record SourceRelation(uint Id, string Link, uint File, bool IsLeaf, uint Parent, int Column, string? Bound);

/// <summary>The IDs of PostgreSQL's built-in types.</summary>
internal static class TypeIds
{
    public const uint Boolean = 16, BigInt = 20, SmallInt = 21, Integer = 23, Text = 25, Real = 700, Varchar = 1043, Date = 1082;
    public const uint Timestamp = 1114, TimestampWithZone = 1184, Uuid = 2950;
}
