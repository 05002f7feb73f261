using Cluster.Sql.Protocol;
using DuckDB.NET.Data;

namespace Cluster.Query;

/// <summary>Lets a query read stream views, whose rows the silo supplies.</summary>
internal static class ViewTables
{
    /// <summary>Creates the views, and returns the query's other tables.</summary>
    public static IReadOnlyList<string> Create(DuckDBConnection database, IReadOnlyList<ViewFile> views, IEnumerable<string> tables)
    {
        foreach (var view in views)
        {
            using var command = database.CreateCommand();
            command.CommandText = $"CREATE TEMP VIEW {SqlText.Identifier(view.Name)} AS FROM read_json({SqlText.Quoted(view.Path)}, "
                + $"format = 'newline_delimited', columns = {view.Columns})";
            command.ExecuteNonQuery();
        }

        return [.. tables.Where(table => !views.Any(view => view.Name.Equals(table, StringComparison.OrdinalIgnoreCase)))];
    }
}
