using System.Linq.Expressions;
using Cluster.Data.Pipelines;
using Cluster.Formats;

namespace Cluster.Silo.Tables;

/// <summary>A substitute for a property, for rows without a record type. The delegate reads the value from a row.</summary>
internal sealed record RowField(TableColumn Column, Delegate Read);

/// <summary>Matches the properties of a record type with the columns of a table.</summary>
internal static class TableRecords
{
    private static readonly Dictionary<Type, string> Types = new()
    {
        [typeof(bool)] = "boolean",
        [typeof(sbyte)] = "byte",
        [typeof(byte)] = "short",
        [typeof(short)] = "short",
        [typeof(ushort)] = "integer",
        [typeof(int)] = "integer",
        [typeof(uint)] = "long",
        [typeof(long)] = "long",
        [typeof(ulong)] = "decimal(20,0)",
        [typeof(float)] = "float",
        [typeof(double)] = "double",
        [typeof(decimal)] = "decimal(38,6)",
        [typeof(string)] = "string",
        [typeof(char)] = "string",
        [typeof(Guid)] = "string",
        [typeof(DateOnly)] = "date",
        [typeof(DateTime)] = "timestamp_ntz",
        [typeof(DateTimeOffset)] = "timestamp",
    };

    /// <summary>The schema to write records with: a new one, or that of an existing table if the records fit it.</summary>
    /// <param name="record">The record type.</param>
    /// <param name="partitionBy">The partition columns. For an existing table, either none or its own.</param>
    /// <param name="existing">The schema of the table to append to.</param>
    /// <param name="fields">The fields to write instead of the type's properties.</param>
    public static TableSchema SchemaFor(Type record, IReadOnlyList<string> partitionBy, TableSchema? existing, RowField[]? fields = null)
    {
        var item = Expression.Parameter(record);
        var columns = existing?.Columns ?? PropertiesOf(item, fields).Select(property => property.Column).ToArray();
        string[] partitions = [.. partitionBy.Select(name => Find(name, columns)?.Name ?? name)];
        var schema = existing ?? new(columns, partitions);
        if (partitions.Length > 0 && !partitions.SequenceEqual(schema.PartitionColumns))
        {
            throw new TableException(
                $"The table is partitioned by ({string.Join(", ", schema.PartitionColumns)}), not by ({string.Join(", ", partitions)}). "
                + "Leave the partition columns out, or replace the table.");
        }

        schema.Check();
        Match(item, schema, fields);
        return schema;
    }

    /// <summary>The property for each column that has one.</summary>
    public static Dictionary<TableColumn, Expression> Match(ParameterExpression item, TableSchema schema, RowField[]? fields)
    {
        var matches = new Dictionary<TableColumn, Expression>();
        foreach (var (own, value) in PropertiesOf(item, fields, schema))
        {
            var column = Find(own.Name, schema.Columns) ?? throw Unfit(
                $"there is no column for {own.Name}. The columns are: {string.Join(", ", schema.Columns.Select(other => other.Name))}.");
            if (!Fits(own.Type, column.Type) || ColumnBuffer.For(column) is null)
            {
                var type = fields is null ? TypeNames.Of(value.Type) : own.SqlType;
                throw Unfit($"{own.Name} is {type}, but the column '{column.Name}' is {column.SqlType}.");
            }

            if (!matches.TryAdd(column, value))
                throw Unfit($"two properties match the column '{column.Name}'.");
        }

        if (schema.Columns.Except(matches.Keys).FirstOrDefault(column => !column.IsNullable || schema.IsPartition(column)) is { } needed)
            throw Unfit($"it has no property for the required column '{needed.Name}'.");

        return matches.Keys.All(schema.IsPartition) ? throw Unfit("it has only partition columns.") : matches;

        TableException Unfit(string reason) => new(fields is null
            ? $"{TypeNames.Of(item.Type)} does not fit the table: {reason} Change the record, or replace the table."
            : $"The result does not fit the table: {reason} Rename or cast its columns, or replace the table.");
    }

    /// <exception cref="TableException">There is no key, or one is not among the columns.</exception>
    public static TableColumn[] KeysOf(IReadOnlyList<string> keys, IReadOnlyList<TableColumn> columns) =>
    [
        .. keys.DefaultIfEmpty("").Select(key => Find(key, columns) ?? throw new TableException(
            $"There is no column '{key}' for the key. Name one or more of: {string.Join(", ", columns.Select(column => column.Name))}.")),
    ];

    private static TableColumn? Find(string name, IReadOnlyList<TableColumn> columns) =>
        columns.ElementAtOrDefault(ColumnNames.IndexOf(name, [.. columns.Select(column => column.Name)]));

    /// <summary>Returns whether a column can store a property's values exactly, provided that they are within its range.</summary>
    private static bool Fits(string property, string column) => property == column
        || (property, column) is ("byte" or "short" or "integer" or "float", "double") or ("timestamp_ntz", "timestamp")
        || (TableTypes.IsInteger(property) && TableTypes.IsInteger(column))
        || (TableTypes.AsDecimal(column) is not null && IsExactNumber(property));

    private static bool IsExactNumber(string type) => TableTypes.IsInteger(type) || TableTypes.AsDecimal(type) is not null;

    private static (TableColumn Column, Expression Value)[] PropertiesOf(
        ParameterExpression item, RowField[]? fields, TableSchema? schema = null)
    {
        if (fields is not null)
            return [.. fields.Select(one => (one.Column, (Expression)Expression.Invoke(Expression.Constant(one.Read), item)))];

        try
        {
            return CsvLine.IsValue(item.Type)
                ? [Property("Value", item)]
                : [.. MembersOf(new(item.Type)).Select(member => Property(NameOf(member), member.Reading(item)))];
        }
        catch (CannotTravelException e)
        {
            throw new TableException($"A table cannot hold {e.Message}", e);
        }

        // An existing table may have been made without a computed property.
        IEnumerable<BoundMember> MembersOf(Columns own) =>
            own.Stored.Concat(own.Computed.Where(member => schema is null || Find(NameOf(member), schema.Columns) is not null));

        string NameOf(BoundMember member) => member.NameIn(schema?.Columns.Select(column => column.Name) ?? []);

        static (TableColumn, Expression) Property(string name, Expression value)
        {
            var type = Nullable.GetUnderlyingType(value.Type) ?? value.Type;
            return Types.TryGetValue(type.IsEnum ? typeof(string) : type, out var stored)
                ? (new(name, stored), value)
                : throw new TableException($"{name} is {TypeNames.Of(type)}, which Delta Lake lacks. Select it as a number or a string.");
        }
    }
}
