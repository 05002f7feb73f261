using Cluster.Data.Pipelines;
using Cluster.Formats;
using Cluster.Silo.Files;
using Cluster.Silo.Files.Records;
using Cluster.Silo.Tables;
using Parquet.Schema;

namespace Cluster.Silo.Data.Pipelines;

/// <summary>Matches properties with the columns of a table. The table's schema decides, not the columns or folders of a file.</summary>
internal sealed class TableBinding(TableSchema schema)
{
    /// <exception cref="InputException">A property has no column that can be read.</exception>
    public static void Check(string table, TableSchema schema, Type record)
    {
        string[] names = [.. schema.Columns.Select(column => column.Name)];
        foreach (var property in RecordBinder.Of(record).Members.Select(member => member.NameIn(names)))
        {
            var index = ColumnNames.Find(property, names, out var rival);
            var problem = index < 0
                ? $"it has no column for {property}. Its columns are: {string.Join(", ", names)}. Name the property after one of them."
                : rival >= 0 ? ColumnNames.Ambiguity(property, names[index], names[rival])
                : schema.Columns[index].IsNested ? $"its column '{names[index]}' holds lists or records. Flatten them with ReadSql."
                : null;
            if (problem is not null)
                throw new InputException($"The table {table} does not fit {TypeNames.Of(record)}: {problem}");
        }
    }

    /// <inheritdoc cref="BindColumn"/>
    public void Bind(ParquetProperty property, InputFile file, ParquetSchema stored)
    {
        string[] names = [.. schema.Columns.Select(other => other.Name)];
        var column = schema.Columns[ColumnNames.Find(property.Member.NameIn(names), names, out _)];
        if (file.PartitionValues!.GetValueOrDefault(column.Name) is { } text)
        {
            var value = TableValues.Parse(column.Type, text)
                ?? throw new ParquetValueException(column.Name, $"the partition value '{text}' cannot be read. Use ReadSql.");
            property.Use(FieldOf(column, value), value is string letters ? letters.AsMemory() : value);
        }
        else if (!schema.IsPartition(column) && column.Type != "void" && Find(column, stored) is { } field)
        {
            property.Use((DataField)field);
        }
        else
        {
            // A partition of nulls, a void column, or a column that was added after the file was written.
            property.UseNull(column.Name);
        }
    }

    private static Field? Find(TableColumn column, ParquetSchema stored)
    {
        var name = column.StoredName ?? column.Name;
        var named = stored.Fields.FirstOrDefault(field => field.Name.Equals(name, StringComparison.OrdinalIgnoreCase));
        var numbered = stored.Fields.FirstOrDefault(field => field.SchemaElement?.FieldId == column.FieldId);
        if (column.FieldId is null || ReferenceEquals(named, numbered))
            return named;
        return numbered is null && named?.SchemaElement?.FieldId is null
            ? named
            : throw new ParquetValueException(column.Name, "the name and the ID that the log gives are those of two columns. Use ReadSql.");
    }

    private static DataField FieldOf(TableColumn column, object value) => TableTypes.AsDecimal(column.Type) is var (precision, scale)
        ? new DecimalDataField(column.Name, precision, scale)
        : value is DateTime ? new DateTimeDataField(column.Name, DateTimeFormat.Timestamp, column.Type == "timestamp")
        : new DataField(column.Name, value.GetType());
}
