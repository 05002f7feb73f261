using System.Text.Json;
using Cluster.Silo.Tables;
using DuckDB.NET.Data;
using Microsoft.Extensions.DependencyInjection;

namespace Cluster.Tests.Sql.Inputs;

/// <summary>Writes a Delta table with DuckDB, so that a test decides which rows share a file. Each file is a commit.</summary>
internal sealed class TestTable(SqlCluster cluster)
{
    public string Name { get; } = $"t{Guid.NewGuid():N}";

    /// <summary>Writes a file for each value of an expression and of the partition column. Returns the table's name.</summary>
    /// <remarks>The store's folder also gets a local folder of that name with all rows, which a worker alone reads instead.</remarks>
    public async Task<string> CreateAsync(string rows, string fileBy, string partition)
    {
        var folder = Directory.CreateDirectory(Path.Combine(cluster.StoreFolder, "delta", Name, "_delta_log")).Parent!.FullName;
        using var database = new DuckDBConnection("DataSource=:memory:");
        await database.OpenAsync(TestContext.Current.CancellationToken);
        Run($"CREATE TABLE t AS {rows}; CREATE TABLE f AS SELECT *, dense_rank() OVER (ORDER BY {fileBy}, {partition}) AS file FROM t");
        Run($"COPY t TO '{Directory.CreateDirectory(Path.Combine(cluster.StoreFolder, Name))}/all.parquet'");
        var fields = Run("DESCRIBE t").ConvertAll(row => new { name = row[0], type = Type(row[1]!), nullable = true, metadata = new { } });
        var metaData = new
        {
            id = Guid.NewGuid(),
            format = new { provider = "parquet" },
            schemaString = JsonSerializer.Serialize(new { type = "struct", fields }),
            partitionColumns = new[] { partition },
            configuration = new { },
        };
        Commit("0", new { protocol = new { minReaderVersion = 1, minWriterVersion = 2 } }, new { metaData });
        var stats = $"{{numRecords: count(*), minValues: {Each("min")}, maxValues: {Each("max")}, nullCount: {Each("count(*) - count")}}}";
        foreach (var file in Run($"SELECT file, {partition}::VARCHAR, to_json({stats})::VARCHAR FROM f GROUP BY 1, 2"))
        {
            var path = $"{file[0]}.parquet";
            Run($"COPY (SELECT * EXCLUDE (file, {partition}) FROM f WHERE file = {file[0]}) TO '{folder}/{path}'");
            var size = new FileInfo($"{folder}/{path}").Length;
            var partitionValues = new Dictionary<string, string?> { [partition] = file[1] };
            Commit(file[0]!, new { add = new { path, size, partitionValues, modificationTime = 0, dataChange = true, stats = file[2] } });
        }

        await cluster.Silos.Silos[0].ServiceProvider.GetRequiredService<TableCatalog>()
            .AttachAsync(Name, $"store://main/delta/{Name}", replace: false, Name, TestContext.Current.CancellationToken);
        return Name;

        string Each(string aggregate) => $"{{{string.Join(", ", fields.Where(field => field.type is string && field.name != partition)
            .Select(field => $"'{field.name}': {aggregate}(\"{field.name}\")"))}}}";

        void Commit(string version, params object[] actions) =>
            File.WriteAllLines($"{folder}/_delta_log/{version.PadLeft(20, '0')}.json", actions.Select(a => JsonSerializer.Serialize(a)));

        List<string?[]> Run(string sql)
        {
            using var command = database.CreateCommand();
            command.CommandText = sql;
            using var reader = command.ExecuteReader();
            var result = new List<string?[]>();
            while (reader.Read())
                result.Add([.. Enumerable.Range(0, reader.FieldCount).Select(i => reader.IsDBNull(i) ? null : $"{reader.GetValue(i)}")]);

            return result;
        }
    }

    private static object Type(string type) => type switch
    {
        [.. var element, '[', ']'] => new { type = "array", elementType = Type(element), containsNull = true },
        "BIGINT" => "long",
        "SMALLINT" => "short",
        "VARCHAR" => "string",
        _ => type.ToLowerInvariant(),
    };
}
