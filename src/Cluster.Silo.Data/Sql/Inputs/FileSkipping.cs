using System.Globalization;
using Cluster.Silo.Tables;
using Cluster.Sql.Protocol;

namespace Cluster.Silo.Sql.Inputs;

/// <summary>Uses partition values and statistics to find the files of a table that may have rows matching a filter.</summary>
internal static class FileSkipping
{
    /// <summary>Returns a test for the files that at least one of the filters does not rule out.</summary>
    public static Func<TableFile, bool> MayMatch(TableSchema schema, IEnumerable<RowFilter?> filters)
    {
        var tests = filters.Select(filter => Compile(filter, schema)).ToList();
        return file => new Ranges(file) is var ranges && tests.Exists(test => test(ranges));
    }

    private static Predicate<Ranges> Compile(RowFilter? filter, TableSchema schema)
    {
        if (filter?.Parts?.Select(part => Compile(part, schema)).ToList() is { } parts)
            return filter.Kind == FilterKind.And ? file => parts.TrueForAll(part => part(file)) : file => parts.Exists(part => part(file));

        if (filter is null
            || schema.Columns.FirstOrDefault(column => SqlText.IsSameName(filter.Column, column.Name)) is not { IsNested: false } tested)
        {
            return _ => true;
        }

        return filter.Kind switch
        {
            FilterKind.IsNull => file => file.Of(tested).Nulls != 0,
            FilterKind.IsNotNull => file => file.MayHaveValue(tested),

            // The bounds are those of the text, and a declared type compares otherwise.
            _ when tested.DeclaredType is null && Constant(filter.Value!, tested.Type) is { } value =>
                file => file.MayHaveValue(tested) && MayHold(filter.Kind, file.Of(tested), value),
            _ => _ => true,
        };
    }

    /// <summary>
    /// The constant as a value of the column's type; null if DuckDB might cast the column or round instead. Floating-point columns are
    /// left out: NaN is their greatest value in DuckDB, and other writers omit it from statistics.
    /// </summary>
    private static object? Constant(byte[] bytes, string type)
    {
        using var reader = new BinaryReader(new MemoryStream(bytes));
        var value = SqlValues.Read(reader);
        return type.Split('(', ',', ')') switch
        {
            ["boolean"] => value as bool?,
            ["string"] => value as string,
            ["date"] => FilterValues.Date(value),
            ["timestamp" or "timestamp_ntz"] => FilterValues.Time(value),
            ["byte" or "short" or "integer" or "long"] when value is not decimal => (long?)FilterValues.Number(value),
            ["decimal", _, var scale, _] when FilterValues.Number(value) is { } number
                && number.Scale <= int.Parse(scale, CultureInfo.InvariantCulture) => number,
            _ => null,
        };
    }

    private static bool MayHold(FilterKind comparison, ColumnRange range, object value)
    {
        var least = range.Min is null ? -1 : TableValues.Compare(range.Min, value);
        var greatest = range.Max is null ? 1 : TableValues.Compare(range.Max, value);
        return comparison switch
        {
            FilterKind.Equal => least <= 0 && greatest >= 0,
            FilterKind.NotEqual => least != 0 || greatest != 0,
            FilterKind.Less => least < 0,
            FilterKind.AtMost => least <= 0,
            FilterKind.Greater => greatest > 0,
            FilterKind.AtLeast => greatest >= 0,
            _ => true,
        };
    }

    /// <summary>Parses a file's statistics once for each column, however long an IN list is.</summary>
    private sealed class Ranges(TableFile file)
    {
        private readonly Dictionary<string, ColumnRange> _known = [];

        public ColumnRange Of(TableColumn column) =>
            _known.TryGetValue(column.Name, out var range) ? range : _known[column.Name] = file.RangeOf(column);

        public bool MayHaveValue(TableColumn column) => Of(column) is not { Min: null, Nulls: > 0 and var nulls } || nulls != file.Rows;
    }
}
