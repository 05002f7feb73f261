using System.Text;
using System.Text.Json.Nodes;
using Cluster.Sql.Protocol;
using DuckDB.NET.Data;
using static Cluster.Query.TableUses;

namespace Cluster.Query;

/// <summary>
/// Puts store paths into the columns in which DuckDB names a file, such as <c>filename</c>. It wraps each table that DuckDB reads by itself
/// in a subquery, if the query can see such a column.
/// </summary>
internal static class LinkColumns
{
    /// <summary>The alias of the table within the subquery.</summary>
    private const string Inner = "cluster links";

    private static readonly string[] Hidden = [FileName, "file_index", "file_row_number"];

    /// <param name="database">The query's connection.</param>
    /// <param name="text">The query, after <see cref="QueryTables"/> has edited it.</param>
    /// <param name="written">The tables and columns of the query before that.</param>
    /// <param name="isView">Whether a name is that of a view or macro, which has the store paths already.</param>
    /// <param name="parameters">The query's values.</param>
    public static string Show(
        DuckDBConnection database, string text, TableUses written, Func<string, bool> isView, IReadOnlyList<DuckDBParameter> parameters)
    {
        if (StoreFiles.Inputs.Files.Count == 0 || !written.Sources.Any(ShowsNames))
            return text;

        var uses = Of(database, text);
        var finder = new NameFinder(text, uses, parameters);
        var edits = new List<(int, Func<string, string>)>();
        foreach (var source in uses.Sources.Where(source => ShowsNames(source) && !isView(NameOf(source)!)))
        {
            if (finder.LinksOf(source) is not [_, ..] links)
                continue;

            StoreFiles.Fetch(links);
            var (start, table) = (PlaceOf(source)!.Value, Written(text, source));
            var name = source["function"] is null ? Path.GetFileName(NameOf(source)!).TrimStart('.').Split('.')[0] : NameOf(source)!;
            var alias = Text(source, "alias") == "" ? $" AS {SqlText.Identifier(name)}" : "";
            var select = Select(source, table);
            edits.Add((start, token => $"(SELECT {select} FROM {token}"));
            edits.Add((start + Encoding.UTF8.GetByteCount(table), token => $" AS \"{Inner}\"){alias} {token}"));
        }

        return Replace(text, edits);

        bool ShowsNames(JsonObject source) => written.Names(FileName) || (source["function"] is not null
            && (FolderTables.PlainReader(NameOf(source)!) is null || QueryTree.Options(source).Any(IsFileName)));

        string Select(JsonObject source, string table)
        {
            var columns = ResultColumns.OfPart(database, $"FROM {table}", parameters);
            var chosen = source["function"] is null ? [] : QueryTree.Options(source).Where(IsFileName).Select(one => NameIn(one.Value));
            string?[] names = [FileName, "file_name", "Prompt", .. chosen];
            var shown = columns.Where(column => column.Type == "VARCHAR" && names.Contains(column.Name)).Select(column => column.Name)
                .Select(SqlText.Identifier).Select(column => $"{StoreFiles.PathIn(column)} AS {column}").ToList();
            var hidden = Hidden.Where(name => uses.Names(name) && !columns.Any(column => SqlText.IsSameName(column.Name, name)))
                .Where(name => Binds($"SELECT {name} FROM {table}"))
                .Select(name => $", {(name == FileName ? StoreFiles.PathIn(name) : name)} AS {name}");
            return (shown.Count == 0 ? "*" : $"* REPLACE ({string.Join(", ", shown)})") + string.Concat(hidden);
        }

        bool Binds(string query)
        {
            try
            {
                return ResultColumns.OfPart(database, query, parameters).Count > 0;
            }
            catch (DuckDBException e) when (e.Message.StartsWith("Binder Error", StringComparison.Ordinal))
            {
                return false;
            }
        }
    }

    /// <summary>The columns of a subquery from <see cref="Show"/> that stand for hidden ones. Other tables have none.</summary>
    public static IEnumerable<string> HiddenIn(JsonNode table) =>
        table["subquery"]?["node"] is { } query && Text(query["from_table"], "alias") == Inner
            ? query["select_list"]!.AsArray().Skip(1).Select(column => Text(column, "alias")!)
            : [];

    private static bool IsFileName((string Name, JsonNode Value) option) => SqlText.IsSameName(option.Name, FileName);

    private static string? NameIn(JsonNode value) => Text(value["value"], "value") ?? (string?)value["column_names"]?[0];
}
