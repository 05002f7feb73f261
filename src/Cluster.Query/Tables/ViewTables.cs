using System.Text.Json;
using Cluster.Sql.Protocol;
using DuckDB.NET.Data;

namespace Cluster.Query;

/// <summary>Lets a query read stream views, whose rows the silo supplies.</summary>
internal static class ViewTables
{
    private const int MinScale = 9;

    /// <summary>Creates the views, and returns the query's other tables.</summary>
    public static IReadOnlyList<string> Create(DuckDBConnection database, IReadOnlyList<ViewFile> views, IEnumerable<string> tables)
    {
        foreach (var view in views)
        {
            var rows = view.Columns.Contains(ViewFile.AnyDecimal, StringComparison.Ordinal)
                ? WithAllPlaces(database, view)
                : Rows(view, view.Columns);
            Database.Run(database, $"CREATE TEMP VIEW {SqlText.Identifier(view.Name)} AS {rows}");
        }

        return [.. tables.Where(table => !views.Any(view => view.Name.Equals(table, StringComparison.OrdinalIgnoreCase)))];
    }

    /// <summary>The columns of a view that have a <see cref="SourceType"/>; none if there is no such view.</summary>
    public static List<ResultColumn> Typed(IReadOnlyList<ViewFile> views, string name) =>
    [
        .. from view in views
           where SqlText.IsSameName(view.Name, name)
           from type in JsonSerializer.Deserialize<Dictionary<string, string>>(view.SourceTypes)!
           select new ResultColumn(type.Key, FileColumn.Text) { SourceType = type.Value },
    ];

    /// <summary>Gives the described columns of a view their source types.</summary>
    public static IEnumerable<ResultColumn> WithTypes(IEnumerable<ResultColumn> columns, IReadOnlyList<ViewFile> views, string name)
    {
        var typed = Typed(views, name);
        return columns.Select(column => typed.Find(one => one.Name == column.Name) ?? column);
    }

    private static string Rows(ViewFile view, string columns) =>
        $"FROM read_json({SqlText.Quoted(view.Path)}, format = 'newline_delimited', columns = {columns})";

    /// <summary>A decimal of .NET has no fixed scale, so each column gets the places that its values need.</summary>
    private static string WithAllPlaces(DuckDBConnection database, ViewFile view)
    {
        var texts = Rows(view, view.Columns.Replace(ViewFile.AnyDecimal, FileColumn.Text, StringComparison.Ordinal));
        var columns = ResultColumns.Of(database, Rows(view, view.Columns), [])
            .Select(column => (column.Name, Quoted: SqlText.Identifier(column.Name), Type: new SqlType(column.Type))).ToList();
        var decimals = columns.SelectMany(column => column.Type.Leaves(column.Quoted))
            .Where(part => FileColumn.AsDecimal(part.Leaf.Text) is not null).ToList();
        var places = decimals.Select(part => $"greatest({MinScale}, "
            + $"max(list_max(list_transform({part.Values}, lambda digits: length(rtrim(split_part(digits, '.', 2), '0'))))))::INTEGER");
        var scales = Database.Rows(database, $"SELECT {string.Join(", ", places)} {texts}",
            row => decimals.Index().ToDictionary(part => part.Item.Leaf, part => row.GetInt32(part.Index)))[0];
        var values = columns.Select(column =>
            $"{column.Type.Convert(column.Quoted, (leaf, value) => Cast(column.Name, leaf, value))} AS {column.Quoted}");
        return $"SELECT {string.Join(", ", values)} {texts}";

        string Cast(string name, SqlType leaf, string value)
        {
            var refusal = SqlText.Quoted($"The column {name} of {view.Name} has large values and values with many places, "
                + "which together need more than 38 digits. Round them in the stream.");
            return scales.TryGetValue(leaf, out var scale)
                ? $"CASE WHEN {value} IS NOT NULL THEN coalesce(TRY_CAST({value} AS DECIMAL(38,{scale})), error({refusal})) END"
                : value;
        }
    }
}
