using System.Globalization;
using System.Text.Json.Nodes;
using System.Text.RegularExpressions;
using Cluster.Sql.Protocol;
using DuckDB.NET.Data;

namespace Cluster.Query;

/// <summary>Determines how DuckDB's <c>read_csv</c> reads a file with the user's options, so that the file can be split by lines.</summary>
internal static partial class LineFormats
{
    /// <summary>DuckDB's placeholder for an unused quote, escape or comment character.</summary>
    private const string Empty = "(empty)";

    /// <summary>Options that have the same effect on a slice as on the whole file.</summary>
    private static readonly HashSet<string> OfEachLine = new(StringComparer.OrdinalIgnoreCase)
    {
        "delim", "sep", "decimal_separator", "thousands", "dateformat", "timestampformat", "nullstr", "all_varchar", "sample_size",
        "types", "dtypes", "column_types", "auto_type_candidates", "normalize_names", "hive_partitioning", "hive_types",
    };

    /// <summary>The settings of a table that is one CSV file, with nothing left to detect; null when they are not certain.</summary>
    /// <param name="database">Any connection.</param>
    /// <param name="table">The table in the query's tree.</param>
    /// <param name="files">Its file and columns.</param>
    /// <param name="parameters">The query's parameters.</param>
    public static FileGroup? Find(
        DuckDBConnection database, JsonObject table, TableFiles files, IReadOnlyCollection<DuckDBParameter> parameters)
    {
        var call = table["function"] as JsonObject;
        if (files is not { Reader: "read_csv", Files: [var file], Patterns: [var name] } || name != file.Name
            || !QueryTree.Options(table).All(option => OfEachLine.Contains(option.Name)))
        {
            return null;
        }

        try
        {
            // The detected settings must produce the same columns.
            return Sniff(database, Sniffing(database, call, name), name, parameters) is { } group
                && ResultColumns.OfPart(database, SliceTable.Reading([group]), parameters).SequenceEqual(files.Columns!)
                ? group
                : null;
        }
        catch (Exception e) when (e is DuckDBException or QueryException)
        {
            // DuckDB rejects its own detected settings, for example if a column name contains a quote.
            return null;
        }
    }

    private static FileGroup? Sniff(DuckDBConnection database, string sniff, string name, IReadOnlyCollection<DuckDBParameter> parameters)
    {
        using var command = database.CreateCommand();
        command.CommandText =
            $"SELECT \"Prompt\", \"Delimiter\", \"Quote\", \"Escape\", \"Comment\", \"SkipRows\", \"HasHeader\" FROM ({sniff})";
        foreach (var parameter in ResultColumns.Used(database, sniff, parameters))
            command.Parameters.Add(new DuckDBParameter(parameter.ParameterName, parameter.Value));

        using var reader = command.ExecuteReader();
        reader.Read();
        var start = $"FROM read_csv({SqlText.Quoted(name)}, ";
        var prompt = reader.GetString(0);
        if (!prompt.StartsWith(start, StringComparison.Ordinal) || !prompt.EndsWith(");", StringComparison.Ordinal))
            return null;

        var options = prompt[start.Length..^2];
        var lines = SkipAndHeader().Match(options);
        if (!lines.Success || (reader.GetString(1).Length != 1 && Mark(2) is not null))
            return null;

        var (skip, hasHeader) = (Convert.ToInt32(reader.GetValue(5), CultureInfo.InvariantCulture), reader.GetBoolean(6));
        var others = $"{lines.Groups["before"].Value}{lines.Groups["comment"].Value}{options[lines.Length..]}";
        return new FileGroup([name], "read_csv", $"skip = {skip}, header = {(hasHeader ? "true" : "false")}, {others}")
        {
            Csv = new CsvLines(Mark(1) ?? ',', Mark(2), Mark(3), Mark(4), skip, hasHeader, HasQuotes: Mark(2) is not null),
        };

        char? Mark(int column) => reader.GetString(column) is { Length: > 0 } mark and not Empty ? mark[0] : null;
    }

    /// <summary>The query that asks DuckDB what it detects in the table's file with the table's options.</summary>
    private static string Sniffing(DuckDBConnection database, JsonObject? call, string name)
    {
        if (call is null)
            return $"SELECT * FROM sniff_csv({SqlText.Quoted(name)})";

        var sniff = call.DeepClone().AsObject();
        sniff["function_name"] = "sniff_csv";
        var table = new JsonObject { ["type"] = "TABLE_FUNCTION", ["function"] = sniff };
        return ParseTree.ToText(database, QueryTree.ToStatement(QueryTree.SelectAll(table)));
    }

    /// <summary>
    /// Matches the skip and header options. It fails if the user set one of the matched options, because DuckDB lists those last.
    /// </summary>
    [GeneratedRegex(@"^(?<before>auto_detect=false, (delim='.*?', )?quote='.*?', escape='.*?', new_line='(\\r)?\\n', )"
        + @"skip=\d+, (?<comment>comment='.*?', )header=(true|false), ")]
    private static partial Regex SkipAndHeader();
}
