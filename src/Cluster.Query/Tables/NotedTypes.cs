using System.Text.Json;
using Cluster.Shared;
using Cluster.Sql.Protocol;
using DuckDB.NET.Data;

namespace Cluster.Query;

/// <summary>Compares each <see cref="TypeNote"/> of a query with the types that its table or file has now.</summary>
internal static class NotedTypes
{
    /// <summary>Returns why the query must not run, or null if each column that it uses still has its type.</summary>
    public static string? Refusal(
        DuckDBConnection database, string text, CheckedQuery query, TableUses uses, IReadOnlyCollection<DuckDBParameter> parameters,
        IReadOnlyList<ViewFile> views)
    {
        try
        {
            return (from note in TypeNote.In(text)
                    from column in ColumnsOf(note.Source)
                    where uses.Names(column.Name)
                    let noted = note.Types.FirstOrDefault(type => SqlText.IsSameName(type.Key, column.Name)).Value ?? column.Type
                    let now = SourceType.Parse(noted) is null ? column.Type : Described(note.Source, column, noted)
                    where Spelled(noted) != Spelled(now)
                    select $"The column {column.Name} is {now}, but was {noted} {TypeNote.Outdated}. In the database postgresql, "
                        + "run the statement again, or replace the view with the statement that SHOW CREATE VIEW quotes. "
                        + "If a file's first rows suggest the wrong type, give it to read_csv (types).").FirstOrDefault();
        }
        catch (JsonException)
        {
            return "A comment that begins with 'cluster types' is damaged. Remove it, or create its view again.";
        }

        IEnumerable<ResultColumn> ColumnsOf(string source)
        {
            if (CatalogTables.Find(source.Trim('"')) is { } table)
                return table.Columns;

            // The source may be a view that reads tables.
            CatalogTables.Create(database, query.Tables, columns: null);
            return ViewTables.WithTypes(ResultColumns.OfPart(database, $"FROM {source}", parameters), views, source.Trim('"'));
        }
    }

    /// <summary>Only a table or a stream's view knows the source's types. Another view's columns are checked where they are used.</summary>
    private static string Described(string source, ResultColumn column, string noted) =>
        column.SourceType is { } type ? new SourceType(type).Described
        : column.Type == FileColumn.Text && CatalogTables.Find(source.Trim('"')) is null ? noted
        : column.Type;

    /// <summary>DuckDB quotes the name of a struct's field only where it must.</summary>
    private static string Spelled(string type) => new SqlType(type).With(leaf => leaf.Text);
}
