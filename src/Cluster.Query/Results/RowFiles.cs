using System.Globalization;
using Cluster.Sql.Protocol;
using DuckDB.NET.Data;

namespace Cluster.Query;

/// <summary>
/// The files that transfer rows between silos. Parquet is used if it preserves all values, because it is several times faster to write.
/// Other rows use DuckDB database files, which preserve every type. Each query has its own instance.
/// </summary>
internal sealed class RowFiles
{
    private const string Output = "cluster output";

    /// <summary>Most results have a few groups: DuckDB's own blocks would take 256 KiB for each.</summary>
    private const int SmallBlocks = 16 << 10;

    private const int LargeBlocks = 256 << 10;

    private readonly List<string> _attached = [];

    /// <summary>Runs a query and writes its rows.</summary>
    /// <param name="database">The query's connection.</param>
    /// <param name="command">Has the parameters of the query.</param>
    /// <param name="rows">The query.</param>
    /// <param name="columns">Its columns.</param>
    /// <param name="path">A new file.</param>
    /// <param name="areMany">Whether the result is known to be large.</param>
    public static void Write(
        DuckDBConnection database, DuckDBCommand command, string rows, IReadOnlyList<ResultColumn> columns, string path, bool areMany)
    {
        if (ParquetRows.Fit(columns))
        {
            command.CommandText = ParquetRows.Writing(rows, columns, path, "uncompressed");
            command.ExecuteNonQuery();
            return;
        }

        Database.Run(database, string.Create(CultureInfo.InvariantCulture,
            $"ATTACH {SqlText.Quoted(path)} AS \"{Output}\" (TYPE duckdb, BLOCK_SIZE {(areMany ? LargeBlocks : SmallBlocks)})"));
        command.CommandText = $"CREATE TABLE \"{Output}\".main.rows AS {rows}";
        command.ExecuteNonQuery();
        Database.Run(database, $"DETACH \"{Output}\"");
    }

    /// <summary>Returns a query that reads the given files, which must have the same columns.</summary>
    public string Read(DuckDBConnection database, IReadOnlyList<string> paths) =>
        IsParquet(paths[0])
            ? ParquetRows.Reading(database, paths)
            : string.Join(" UNION ALL ", paths.Select(path => $"FROM {Attach(database, path)}.main.rows"));

    /// <summary>Detaches the files that were read, so that the database can be reused.</summary>
    public void Detach(DuckDBConnection database) => _attached.ForEach(name => Database.Run(database, $"DETACH {name}"));

    private string Attach(DuckDBConnection database, string path)
    {
        var name = string.Create(CultureInfo.InvariantCulture, $"\"cluster input {_attached.Count}\"");
        Database.Run(database, $"ATTACH {SqlText.Quoted(path)} AS {name} (TYPE duckdb, READ_ONLY)");
        _attached.Add(name);
        return name;
    }

    private static bool IsParquet(string path)
    {
        using var file = File.OpenHandle(path);
        Span<byte> start = stackalloc byte[4];
        return RandomAccess.Read(file, start, 0) == start.Length && start.SequenceEqual("PAR1"u8);
    }
}
