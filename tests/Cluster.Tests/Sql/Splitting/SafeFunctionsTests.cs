using Cluster.Silo.Sql.Splitting;
using DuckDB.NET.Data;

namespace Cluster.Tests.Sql.Splitting;

/// <summary>Checks the function lists against the catalog of the worker's DuckDB.</summary>
public sealed class SafeFunctionsTests
{
    [Fact]
    public void Scalars_AreNeitherVolatileNorAggregates()
    {
        // The worker adds pg_compute and pg_json. DuckDB calls error volatile, but it fails in the same way on every silo.
        string[] others = ["unnest", "pg_compute", "pg_json"];
        Assert.Empty(SafeFunctions.Scalars.Except(Functions("function_type IN ('scalar', 'macro')")).Except(others));
        Assert.Equal(["error"], SafeFunctions.Scalars.Intersect(Functions("function_type = 'aggregate' OR stability <> 'CONSISTENT'")));
    }

    [Fact]
    public void Aggregates_AreAggregates() =>
        Assert.Empty(SafeFunctions.Unordered.Concat(SafeFunctions.Ordered).Except(Functions("function_type = 'aggregate'")));

    private static List<string> Functions(string condition)
    {
        using var database = new DuckDBConnection("DataSource=:memory:");
        database.Open();
        using var command = database.CreateCommand();
        command.CommandText = $"SELECT list(DISTINCT function_name) FROM duckdb_functions() WHERE {condition}";
        return (List<string>)command.ExecuteScalar()!;
    }
}
