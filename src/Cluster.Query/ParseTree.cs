using DuckDB.NET.Data;

namespace Cluster.Query;

/// <summary>Converts DuckDB parse trees back to SQL.</summary>
internal static class ParseTree
{
    /// <param name="database">Any connection.</param>
    /// <param name="statements">The output of <c>json_serialize_sql</c>.</param>
    public static string ToText(DuckDBConnection database, string statements)
    {
        using var command = database.CreateCommand();
        command.CommandText = "SELECT json_deserialize_sql($tree::JSON)";
        command.Parameters.Add(new DuckDBParameter("tree", statements));
        return (string)command.ExecuteScalar()!;
    }
}
