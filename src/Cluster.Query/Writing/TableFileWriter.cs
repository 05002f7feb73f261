using System.Globalization;
using Cluster.Shared;
using Cluster.Sql.Protocol;
using DuckDB.NET.Data;

namespace Cluster.Query;

/// <summary>Writes rows as a table's data files, of a bounded size.</summary>
internal sealed class TableFileWriter(
    DuckDBConnection database, DuckDBCommand command, List<TargetColumn> columns, List<TargetColumn> partitions, string folder,
    long fileBytes)
{
    /// <summary>With more partitions, DuckDB closes files and begins new ones all the time.</summary>
    public const int MaxOpen = 1000;

    /// <summary>A file may have this many times the usual size, because dividing it means writing it again.</summary>
    private const int MaxOversize = 2;

    private const int GroupRows = QueryOutput.GroupRows;
    private const int MinGroupRows = 2048;
    private const int PartitionsPerBatch = 32;
    private const string SortedTable = "\"cluster sorted\"";
    private const string TooManyFiles = "The rows have too many partitions for one pass.";

    private readonly string _keys = string.Join(", ", partitions.Select(column => SqlText.Identifier(column.Name)));

    public List<WrittenFile> Write(string query) =>
        [.. (partitions.Count == 0 ? Copy(query, "all") : WritePartitions(query)).SelectMany(DivideIfLarge)];

    /// <summary>Writes a single file, because DuckDB keeps no order across several.</summary>
    public List<WrittenFile> WriteInOrder(string query)
    {
        command.CommandText = $"COPY ({query}) TO {SqlText.Quoted(Path.Combine(folder, "all.parquet"))} "
            + $"(FORMAT parquet, PRESERVE_ORDER true, ROW_GROUP_SIZE {GroupRows}, WRITE_BLOOM_FILTER false, RETURN_STATS)";
        return WrittenStatistics.Read(database, command, columns, folder);
    }

    /// <summary>DuckDB cannot limit the size of files while it partitions rows, and ends a file only after a row group.</summary>
    private List<WrittenFile> DivideIfLarge(WrittenFile file, int index)
    {
        var large = new FileInfo(Path.Combine(folder, file.Path));
        if (large.Length <= Math.Min(MaxOversize * fileBytes, QueryOutput.MaxFileBytes))
            return [file];

        // Outside the folder, its rows do not count twice against the statement's limit.
        var moved = $"{folder}.parquet";
        Disk.Replace(large.FullName, moved);
        command.Parameters.Clear();
        var groupRows = Math.Clamp((long)(file.Rows * (fileBytes / 8.0) / large.Length), MinGroupRows, GroupRows);
        var pieces = new TableFileWriter(database, command, [.. columns.Except(partitions)], [], folder, fileBytes)
            .Copy($"FROM read_parquet({SqlText.Quoted(moved)}, hive_partitioning = false)", $"divided-{index}", groupRows);
        Disk.Delete(moved);
        return pieces.ConvertAll(piece => piece with { Partition = file.Partition });
    }

    private List<WrittenFile> WritePartitions(string query)
    {
        try
        {
            var limit = new FolderLimit(folder, MaxOpen, TimeSpan.FromSeconds(1), TooManyFiles) { SizeOf = _ => 1 };
            return limit.Run(command, () => Copy(query, "all"));
        }
        catch (Exception e) when (e is QueryException { Message: TooManyFiles }
            || (e is DuckDBException && e.Message.StartsWith("Out of Memory Error", StringComparison.Ordinal)))
        {
            Array.ForEach(Directory.GetDirectories(folder), Disk.DeleteFolder);
            return WriteSorted(query);
        }
    }

    /// <summary>
    /// A COPY's per-partition buffers cannot spill to disk. A sort can, so sort first and write a few partitions at a time.
    /// </summary>
    private List<WrittenFile> WriteSorted(string query)
    {
        var rank = $"rank_{Guid.NewGuid():N}";
        command.CommandText = $"CREATE TEMP TABLE {SortedTable} AS SELECT *, dense_rank() OVER (ORDER BY {_keys}) AS {rank} FROM ({query})";
        command.ExecuteNonQuery();
        command.Parameters.Clear();
        var count = Database.Rows(database, $"SELECT coalesce(max({rank}), 0) FROM {SortedTable}", row => row.GetInt64(0))[0];
        if (count > QueryOutput.MaxPartitions)
        {
            throw new QueryException(string.Create(CultureInfo.InvariantCulture,
                $"The rows have {count:N0} partitions, and a statement writes at most {QueryOutput.MaxPartitions:N0}. "
                + $"Partition by columns with fewer values, such as a day."));
        }

        return [.. Enumerable.Range(1, (int)count).Chunk(PartitionsPerBatch).SelectMany(batch =>
            Copy($"SELECT * EXCLUDE ({rank}) FROM {SortedTable} WHERE {rank} BETWEEN {batch[0]} AND {batch[^1]}", $"{batch[0]}"))];
    }

    private List<WrittenFile> Copy(string query, string subfolder, long groupRows = GroupRows)
    {
        var target = Path.Combine(folder, subfolder);

        // Partitions get no folders here, because Windows forbids some of the names that DuckDB would give them.
        var layout = partitions.Count > 0 ? $"PARTITION_BY ({_keys}), HIVE_FILE_PATTERN false" : $"FILE_SIZE_BYTES {fileBytes}";
        command.CommandText = $"COPY ({query}) TO {SqlText.Quoted(target)} "
            + $"(FORMAT parquet, {layout}, ROW_GROUP_SIZE {groupRows}, FILENAME_PATTERN '{{uuid}}', "
            + "WRITE_BLOOM_FILTER false, RETURN_STATS)";
        return WrittenStatistics.Read(database, command, columns, target)
            .ConvertAll(file => file with { Path = Path.Combine(subfolder, file.Path) });
    }
}
