using Cluster.Silo.Sql.Splitting;
using DuckDB.NET.Data;

namespace Cluster.Tests.Sql.Splitting;

/// <summary>Checks the function lists against the catalog of the worker's DuckDB.</summary>
public sealed class SafeFunctionsTests
{
    [Fact]
    public void Scalars_AreNeitherVolatileNorAggregates()
    {
        // The worker adds pg_compute. DuckDB calls error volatile, but it fails in the same way on every silo.
        Assert.Empty(SafeFunctions.Scalars.Except(Functions("function_type IN ('scalar', 'macro')")).Except(["unnest", "pg_compute"]));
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
