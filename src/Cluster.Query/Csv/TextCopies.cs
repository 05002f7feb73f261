using System.Globalization;
using Cluster.Shared;
using DuckDB.NET.Data;

namespace Cluster.Query;

/// <summary>
/// Parquet copies of frequently read CSV and JSON files, which DuckDB reads many times faster. They are stored in this worker's folder and
/// deleted with it. A stale copy is never read.
/// </summary>
/// <param name="folder">The folder of this worker.</param>
/// <param name="maxBytes">The maximum total size of the copies.</param>
internal sealed class TextCopies(string folder, long maxBytes)
{
    /// <summary>Smaller files are fast enough to read without a copy.</summary>
    private const long MinBytes = 4 << 20;

    /// <summary>Copying a larger file would take too long for the query that waits for it.</summary>
    private const long MaxBytes = 1L << 30;

    private static readonly Dictionary<string, Entry> Known = new(StringComparer.Ordinal);

    /// <summary>The copy of a file in its present version, made when the file is read again; null when there is none.</summary>
    /// <param name="database">The query's connection.</param>
    /// <param name="table">The file.</param>
    /// <param name="reading">How it is read. A copy that was made in another way is dropped.</param>
    /// <param name="rows">Makes the query for all its rows and columns.</param>
    public string? Find(DuckDBConnection database, string table, string reading, Func<string> rows)
    {
        if (FileVersion.Of(table) is not { Bytes: >= MinBytes } version || version.Bytes > Math.Min(maxBytes, MaxBytes))
            return null;

        var path = Path.GetFullPath(table);
        if (!Known.TryGetValue(path, out var entry) || entry.Version != version || entry.Reading != reading)
        {
            Forget(path);
            Known[path] = new Entry(version, reading);
            return null;
        }

        entry.UsedAt = Environment.TickCount64;
        if (entry.Copy is null && !entry.IsRefused && version.IsSettled)
        {
            entry.Copy = Path.Combine(folder, string.Create(CultureInfo.InvariantCulture, $"copy-{Guid.NewGuid():N}.parquet"));
            if (!TryCopy(database, rows(), entry.Copy) || FileVersion.Of(table) != version)
            {
                Forget(path);
                Known[path] = new Entry(version, reading) { IsRefused = true };
                return null;
            }

            entry.Bytes = new FileInfo(entry.Copy).Length;
            while (Known.Values.Sum(other => other.Bytes) > maxBytes)
                Forget(Known.Where(other => other.Value.Copy is not null).MinBy(other => other.Value.UsedAt).Key);
        }

        return Known.ContainsKey(path) ? entry.Copy : null;
    }

    /// <summary>Copies a file if the copy certainly has the same rows.</summary>
    private static bool TryCopy(DuckDBConnection database, string rows, string copy)
    {
        try
        {
            var columns = ResultColumns.Of(database, rows, []);
            if (!ParquetRows.Fit(columns))
                return false;

            Database.Run(database, ParquetRows.Writing(rows, columns, copy, "snappy"));
            return ResultColumns.Of(database, ParquetRows.Reading(database, [copy]), []).SequenceEqual(columns);
        }
        catch (DuckDBException)
        {
            // The query itself reports the error if it reads that part of the file.
            return false;
        }
    }

    private static void Forget(string path)
    {
        if (Known.Remove(path, out var entry) && entry.Copy is not null)
            Disk.Delete(entry.Copy);
    }

    /// <summary>A file that queries have read.</summary>
    private sealed class Entry(FileVersion version, string reading)
    {
        public FileVersion Version { get; } = version;

        public string Reading { get; } = reading;

        public string? Copy { get; set; }

        public long Bytes { get; set; }

        public long UsedAt { get; set; }

        /// <summary>Whether this version of the file cannot be copied.</summary>
        public bool IsRefused { get; init; }
    }
}
