using System.Security.Cryptography;
using System.Text;
using System.Text.Json.Nodes;
using Cluster.Sql.Protocol;
using DuckDB.NET.Data;
using static Cluster.Query.TableUses;

namespace Cluster.Query;

/// <summary>
/// Fetches only the columns that a query names from large Parquet files. Its views raise an error in place of each other column, so DuckDB
/// never reads a hole. If the query needs such a column after all, as a natural join may, it runs again over whole files.
/// </summary>
internal sealed class UsedColumns(TableUses uses, JsonNode query)
{
    private const int MaxKnown = 64;
    private const string NotFetched = "cluster column not fetched";

    /// <summary>The unread columns by the hash of a reading, which spells out its columns and their types.</summary>
    private readonly Dictionary<string, List<ResultColumn>> _unread = [];

    public bool NeedsAll { get; set; } = ReturnsStar(query);

    public static bool AppliesTo(string function, IEnumerable<string> files) =>
        function == "read_parquet" && files.Any(file => StoreFiles.Inputs.Files.GetValueOrDefault(file)?.Length >= FileFetch.SparseBytes);

    /// <summary>Returns whether the query should run again with all columns.</summary>
    public bool WidensAfter(DuckDBException failure) =>
        !NeedsAll && (NeedsAll = failure.Message.Contains(NotFetched, StringComparison.Ordinal));

    /// <summary>Requests the columns that the query needs, and returns the query to use instead of <paramref name="rows"/>.</summary>
    public string Select(DuckDBConnection database, string function, IReadOnlyList<string> files, string rows)
    {
        if (!AppliesTo(function, files))
        {
            StoreFiles.Fetch(files);
            return rows;
        }

        var unread = NeedsAll ? [] : Unread(database, files, rows);
        var mapped = StoreFiles.Inputs.Tables.Find(table => table.Stored is not null && table.Files.Any(file => file.Path == files[0]));
        var names = unread.ConvertAll(column => column.Name);
        StoreFiles.FetchColumns(
            files, [.. mapped?.Stored!.Where((_, i) => names.Contains(mapped.Columns[i].Name)).Select(column => column.Name) ?? names]);
        var errors = unread.Select(column => $"error('{NotFetched}')::VARCHAR::{column.Type} AS {SqlText.Identifier(column.Name)}");
        return unread.Count == 0 ? rows : $"SELECT * REPLACE ({string.Join(", ", errors)}) FROM ({rows})";
    }

    private List<ResultColumn> Unread(DuckDBConnection database, IReadOnlyList<string> files, string rows)
    {
        if (_unread.Count == MaxKnown)
            _unread.Clear();

        var key = Convert.ToHexString(SHA256.HashData(Encoding.UTF8.GetBytes(rows)));
        if (!_unread.TryGetValue(key, out var unread))
        {
            StoreFiles.Fetch(files, without: null);
            unread = _unread[key] = [.. ResultColumns.Of(database, rows, []).Where(column => !uses.Names(column.Name))];
        }

        return unread;
    }

    /// <summary>Whether the result seems to have all columns of a table. This only saves a second run.</summary>
    private static bool ReturnsStar(JsonNode query)
    {
        while (query["select_list"] is JsonArray items && items.Any(item => Text(item, "class") == "STAR"))
        {
            if (query["from_table"]!["subquery"]?["node"] is not { } inner)
                return Text(query["from_table"], "show_type") != "DESCRIBE";

            query = inner;
        }

        return false;
    }
}
