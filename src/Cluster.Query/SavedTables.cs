using Cluster.Formats;
using DuckDB.NET.Data;

namespace Cluster.Query;

/// <summary>Lets a query read clean copies of the CSV files that DuckDB would misread. Other files are read in place, and so are those given to <c>read_csv</c>.</summary>
internal static class SavedTables
{
    /// <summary>Of how many files of a table DuckDB guesses the form.</summary>
    private const int SampleFiles = 10;

    /// <summary>The files that needed no copy, in the version that was looked at.</summary>
    private static readonly Dictionary<string, FileVersion> Clean = new(StringComparer.Ordinal);

    /// <summary>Loads copies into a temporary table for each table that needs it, and returns these tables.</summary>
    /// <param name="database">The query's.</param>
    /// <param name="tables">The names in the query's FROM clauses.</param>
    /// <param name="folder">A folder that is deleted after the query.</param>
    /// <param name="mostBytes">How much the copies may take.</param>
    /// <exception cref="QueryException">A file cannot be read without a guess.</exception>
    public static IReadOnlyList<string> Create(DuckDBConnection database, IEnumerable<string> tables, string folder, long mostBytes)
    {
        var copied = new List<string>();
        foreach (var table in tables)
        {
            var files = CsvFiles(database, table);
            if (!files.Take(SampleFiles).Any(file => NeedsCopy(database, file)))
            {
                continue;
            }

            var copies = new List<string>();
            foreach (var file in files.Where(file => Size(database, file) > 0))
            {
                copies.Add(Copy(file, folder, mostBytes));
                mostBytes -= new FileInfo(copies[^1]).Length;
            }

            // Types are guessed from all rows, since an error would name a line of the copy.
            using var command = database.CreateCommand();
            command.CommandText = $"""
                CREATE TEMP TABLE {Database.Identifier(table)} AS FROM read_csv(
                    [{string.Join(", ", copies.Select(Database.Quoted))}], header = true, delim = ',', quote = '"', escape = '"', sample_size = -1, files_to_sniff = -1)
                """;
            command.ExecuteNonQuery();
            copied.Add(table);
        }

        return copied;
    }

    private static IReadOnlyList<string> CsvFiles(DuckDBConnection database, string table)
    {
        var files = Directory.Exists(table) ? FolderTables.Find(database, table).Files
            : FolderTables.FunctionFor(table) != "read_csv" ? []
            : table.AsSpan().ContainsAny("*?[") ? FolderTables.List(database, table)
            : [table];
        return files.All(file => FolderTables.FunctionFor(file) == "read_csv" && !file.EndsWith(".zst", StringComparison.OrdinalIgnoreCase)) ? files : [];
    }

    private static bool NeedsCopy(DuckDBConnection database, string file)
    {
        var (path, version) = (Path.GetFullPath(file), FileVersion.Of(file));
        if ((Clean.TryGetValue(path, out var known) && known == version) || !File.Exists(file) || Size(database, file) == 0)
        {
            return false;
        }

        try
        {
            var isSettled = version is { IsSettled: true };
            var needsCopy = SavedCsv.Inspect(file).NeedsCopy;
            if (!needsCopy && isSettled)
            {
                Clean[path] = version!.Value;
            }

            return needsCopy;
        }
        catch (Exception e) when (IsUnreadable(e))
        {
            // DuckDB reads it, or says what is wrong with it.
            return false;
        }
    }

    private static string Copy(string file, string folder, long mostBytes)
    {
        try
        {
            var copy = Path.Combine(Directory.CreateDirectory(folder).FullName, $"{Guid.NewGuid():N}.csv");
            SavedCsv.Inspect(file).CopyTo(copy, mostBytes);
            return copy;
        }
        catch (Exception e) when (IsUnreadable(e))
        {
            throw new QueryException($"{file} cannot be read: {e.Message}");
        }
    }

    private static bool IsUnreadable(Exception e) => e is TableException or IOException or InvalidDataException or UnauthorizedAccessException;

    /// <summary>DuckDB opens each file before this program does, so that its limits on what may be read hold here, too.</summary>
    private static long Size(DuckDBConnection database, string file)
    {
        using var command = database.CreateCommand();
        command.CommandText = $"SELECT size FROM read_blob({Database.Quoted(string.Concat(file.Select(letter => letter is '*' or '?' or '[' ? $"[{letter}]" : $"{letter}")))})";
        return command.ExecuteScalar() as long? ?? throw new QueryException($"{file} disappeared while the query ran. Run it again.");
    }
}
