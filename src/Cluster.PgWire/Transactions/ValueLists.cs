using System.Text.Json;

namespace Cluster.PgWire;

/// <summary>
/// Writes rows of expressions as a query. DuckDB plans each expression of VALUES by itself, which is slow for many rows. So the constants
/// travel as one JSON string, and each column has one expression for each form in which they occur.
/// </summary>
internal static class ValueLists
{
    public static string Query(StagedTable table)
    {
        var forms = table.Columns.ConvertAll(_ => new Dictionary<string, int>());
        string[] places = [.. table.Columns.Select((_, i) => $"_row[{(2 * i) + 2}]")];
        var cells = table.Values.Select(row => row.SelectMany((value, i) =>
        {
            var (form, constant) = Split(value, places[i]);
            forms[i].TryAdd(form, forms[i].Count);
            return new[] { $"{forms[i][form]}", constant };
        }));
        var json = SqlText.Quoted(JsonSerializer.Serialize(cells));
        var columns = table.Columns.Select((column, i) => $"CASE _row[{(2 * i) + 1}] "
            + string.Concat(forms[i].Select(form => $"WHEN '{form.Value}' THEN CAST({form.Key} AS {column.Type}) "))
            + $"END AS {SqlText.Identifier(column.Name)}");
        return $"""SELECT {string.Join(", ", columns)} FROM (SELECT unnest(from_json({json}, '[["VARCHAR"]]')) AS _row) _values""";
    }

    /// <summary>Replaces a string that is a whole value or is cast, and returns it. Anywhere else, DuckDB may need a literal.</summary>
    private static (string Form, string Constant) Split(string value, string replacement)
    {
        // Most values are a string without quotes in it, or a cast of one.
        var parts = value.Split('\'');
        if (parts is ["", _, ""] or ["CAST(", _, [' ', 'A', 'S', ' ', ..]])
            return (parts[0] + replacement + parts[2], parts[1]);

        var tokens = Tokens.Of(value).ToList();
        var at = tokens.FindIndex(token => token.Text is ['\'', ..] or "select");
        var isFree = tokens.At(at) is ['\'', ..] && (tokens.Count == 1 || (tokens.At(at - 1), tokens.At(at + 1)) is ("(", "as"));
        return isFree ? (value[..tokens[at].Start] + replacement + value[tokens[at].End..], tokens[at].Value) : (value, "");
    }
}
