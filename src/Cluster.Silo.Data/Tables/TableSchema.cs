using System.Text.Json.Serialization;
using Cluster.Formats;

namespace Cluster.Silo.Tables;

/// <summary>A column of a table.</summary>
/// <param name="Name">Unique within the table, ignoring case.</param>
/// <param name="Type">Delta Lake's name of a primitive type, or its JSON for an array, a map or a struct.</param>
/// <param name="IsNullable">Whether a value may be null.</param>
[GenerateSerializer, Immutable, Alias("Cluster.Tables.TableColumn")]
internal sealed record TableColumn(string Name, string Type, bool IsNullable = true)
{
    /// <summary>With column mapping, the column's name in data files, statistics and partition values.</summary>
    [Id(0), JsonIgnore(Condition = JsonIgnoreCondition.WhenWritingNull)]
    public string? StoredName { get; init; }

    /// <summary>With column mapping, the column's ID in data files.</summary>
    [Id(1), JsonIgnore(Condition = JsonIgnoreCondition.WhenWritingNull)]
    public int? FieldId { get; init; }

    /// <summary>The SQL type, if it has a part such as TIME that Delta Lake lacks. The files hold that part as text.</summary>
    [Id(2), JsonIgnore(Condition = JsonIgnoreCondition.WhenWritingNull)]
    public string? DeclaredType { get; init; }

    /// <summary>In a copy, the type of PostgreSQL whose text the column holds. See <see cref="Cluster.Sql.Protocol.SourceType"/>.</summary>
    [Id(3), JsonIgnore(Condition = JsonIgnoreCondition.WhenWritingNull)]
    public string? SourceType { get; init; }

    /// <summary>The type in the files, as DuckDB names it.</summary>
    [JsonIgnore]
    public string SqlType => TableTypes.ToSql(Type, Name);

    /// <summary>The type that a query sees.</summary>
    [JsonIgnore]
    public string QueryType => DeclaredType ?? SqlType;

    [JsonIgnore]
    public bool IsNested => Type.StartsWith('{');
}

/// <summary>The columns of a table. They include the partition columns, which the data files lack.</summary>
[GenerateSerializer, Immutable, Alias("Cluster.Tables.TableSchema")]
internal sealed record TableSchema(IReadOnlyList<TableColumn> Columns, IReadOnlyList<string> PartitionColumns)
{
    public TableColumn? Find(string name) => Columns.FirstOrDefault(column => column.Name.Equals(name, StringComparison.OrdinalIgnoreCase));

    public bool IsPartition(TableColumn column) => PartitionColumns.Contains(column.Name, StringComparer.OrdinalIgnoreCase);

    public bool IsSameAs(TableSchema other) =>
        Columns.SequenceEqual(other.Columns) && PartitionColumns.SequenceEqual(other.PartitionColumns, StringComparer.OrdinalIgnoreCase);

    /// <summary>Whether files that were written for another schema fit: this one has at most further nullable columns.</summary>
    public bool Accepts(TableSchema written) => written.IsSameAs(this with { Columns = [.. Columns.Take(written.Columns.Count)] })
        && Columns.Skip(written.Columns.Count).All(column => column.IsNullable);

    /// <exception cref="TableException">A table with these columns cannot be written.</exception>
    public void Check()
    {
        if ((Repeated(Columns.Select(column => column.Name)) ?? Repeated(PartitionColumns)) is { } repeated)
            throw new TableException($"The column '{repeated}' is named twice. Names ignore case: rename or remove one.");

        ThrowIfUnknownType();
        if (Columns.FirstOrDefault(column => column.IsNested && !column.IsNullable) is { } nested)
            throw new TableException($"The column '{nested.Name}' is a list, a map or a struct, which cannot be NOT NULL. Remove that.");

        foreach (var name in PartitionColumns)
        {
            var column = Find(name) ?? throw new TableException(
                $"There is no column '{name}' to partition by. The columns are: {string.Join(", ", Columns.Select(other => other.Name))}.");
            if (column.IsNested || column.Type is "binary" or "float" or "double")
            {
                throw new TableException(
                    $"A table cannot be partitioned by '{name}', which is {column.SqlType}. Use a string, an integer or a date.");
            }
        }

        if (Columns.Count == PartitionColumns.Count)
            throw new TableException("A table needs a column that is not a partition column. Add one, or partition by fewer.");
    }

    /// <summary>Returns the warnings to show when a table is created with these columns.</summary>
    public IEnumerable<string> Warnings()
    {
        var names = TableTypes.FieldsIn(TableTypes.Struct(Columns)).Select(field => field.Name)
            .Where(name => name.Any(" ,;{}()=\t\n".Contains)).ToList();
        if (names.Count > 0)
        {
            yield return $"Spark cannot alter a table with these column names: '{string.Join("', '", names)}'. "
                + "If you use Spark, choose names without spaces and without the characters ,;{}()=.";
        }
    }

    public void ThrowIfUnknownType()
    {
        foreach (var column in Columns)
            _ = column.SqlType;
    }

    private static string? Repeated(IEnumerable<string> names) =>
        names.GroupBy(name => name, StringComparer.OrdinalIgnoreCase).FirstOrDefault(same => same.Count() > 1)?.Key;
}
