using System.Text.RegularExpressions;
using Cluster.Formats;
using DuckDB.NET.Data;

namespace Cluster.Query;

/// <summary>Resolves a table name (a file, glob or folder) to its files. DuckDB itself does not support folders.</summary>
internal static partial class FolderTables
{
    private static readonly (string Function, string[] Endings)[] Formats =
    [
        ("read_parquet", [".parquet"]),
        ("read_csv", [".csv", ".tsv", ".csv.gz", ".tsv.gz", ".csv.zst", ".tsv.zst"]),
        ("read_json_auto", [".jsonl", ".ndjson", ".json", ".jsonl.gz", ".ndjson.gz", ".json.gz", ".jsonl.zst", ".ndjson.zst", ".json.zst"]),
    ];

    /// <summary>Resolves a table in FROM to its files. Returns null to leave the name to DuckDB, which reports missing files.</summary>
    /// <exception cref="QueryException">A folder has no data files, or files of several formats.</exception>
    public static FoundFiles? Named(DuckDBConnection database, string name)
    {
        name = Local(name);
        if (StoreFiles.IsFolder(name) || Directory.Exists(name))
        {
            var (function, files) = Find(database, name);
            return new FoundFiles(function, files, AreAsNamed: false);
        }

        return WorkbookText.IsWorkbook(name)
            ? Given(database, "read_csv", [name]) ?? throw new QueryException($"No files found that match the pattern \"{name}\"")
            : FunctionFor(name) is { } reader ? Given(database, reader, [name]) : null;
    }

    /// <summary>The files that are given to a function; null if a path has none.</summary>
    /// <exception cref="QueryException">A glob matches only non-data files.</exception>
    public static FoundFiles? Given(DuckDBConnection database, string function, IReadOnlyList<string> paths, ReadOptions? options = null)
    {
        var (files, areAsNamed) = (new List<string>(), options is null || options == ReadOptions.None);
        foreach (var path in paths.Select(Local))
        {
            var stored = StoreFiles.List(path);
            var needsListing = IsGlob(path) || path.StartsWith('~');
            var found = stored ?? (needsListing ? Match(database, path) : Existing(path));
            if (function != "read_parquet" && stored is null && Directory.Exists(path))
                (found, areAsNamed) = (Find(database, path, function).Files, false);

            if (stored is null && InAnyCase(database, path) is { } all && all.Count > found.Count)
                (found, areAsNamed) = (all, false);

            if (found.Count == 0)
                return null;

            var data = Data(path, found);
            files.AddRange(data.Length > 0 ? data : throw new QueryException($"{path} matches no data, only {DataFiles.LeftOut}."));
            var isOnlyFile = paths.Count == 1 && !IsGlob(path);
            areAsNamed &= data.Length == found.Count && (stored is null ? !path.Contains('[', StringComparison.Ordinal) : isOnlyFile);
        }

        return files.Count == 0 ? null : new FoundFiles(function, files, areAsNamed) { Options = options ?? ReadOptions.None };

        static IReadOnlyList<string> Existing(string path) => File.Exists(path) ? [path] : [];
    }

    /// <summary>
    /// Returns a function's canonical reader name if its calls can follow the rules for tables in FROM; otherwise null.
    /// </summary>
    public static string? PlainReader(string function) => function.ToUpperInvariant() switch
    {
        "READ_CSV" or "READ_CSV_AUTO" => "read_csv",
        "READ_JSON" or "READ_JSON_AUTO" => "read_json_auto",
        "READ_NDJSON" or "READ_NDJSON_AUTO" => "read_ndjson",
        "READ_PARQUET" or "PARQUET_SCAN" => "read_parquet",
        _ => null,
    };

    public static bool IsGlob(string name) => Glob.HasWildcards(name);

    /// <summary>Returns the table function that reads a file or glob, or null if its extension is unknown.</summary>
    public static string? FunctionFor(string name) =>
        Formats.FirstOrDefault(format => format.Endings.Any(ending => name.EndsWith(ending, StringComparison.OrdinalIgnoreCase))).Function;

    /// <summary>Lists the files that match a pattern. DuckDB does the listing, so that its access restrictions apply.</summary>
    public static IReadOnlyList<string> List(DuckDBConnection database, string pattern)
    {
        using var command = database.CreateCommand();
        command.CommandText = "SELECT file FROM glob($pattern) ORDER BY file";
        command.Parameters.Add(new DuckDBParameter("pattern", pattern));
        using var reader = command.ExecuteReader();
        var files = new List<string>();
        while (reader.Read())
            files.Add(reader.GetString(0));

        return files;
    }

    /// <summary>The data files in a folder and below, or those for one table function, and the table function that reads them.</summary>
    /// <exception cref="QueryException">It has none, or files of several formats.</exception>
    public static (string Function, IReadOnlyList<string> Files) Find(DuckDBConnection database, string folder, string? function = null)
    {
        var files = Data(folder, StoreFiles.List(folder) ?? Match(database, Path.Combine(folder, "**")));
        var wanted = function == "read_ndjson" ? "read_json_auto" : function;
        var formats = files.GroupBy(file => WorkbookText.IsWorkbook(file) ? "read_csv" : FunctionFor(file));
        return formats.Where(format => format.Key is not null && format.Key == (wanted ?? format.Key)).ToList() switch
        {
            [] => throw new QueryException($"The folder {folder} has no files that end in .csv, .tsv, .jsonl, .ndjson, .json, "
                + $".parquet or .xlsx, apart from {DataFiles.LeftOut}. For other names: FROM read_csv('{folder}/*.txt')."),
            [var only] => (only.Key!, [.. only]),
            _ => throw new QueryException(
                $"The folder {folder} has files of several formats. Name those that are meant, as in FROM '{folder}/*.csv'."),
        };
    }

    /// <summary>Applies the rule of <see cref="DeltaFolders"/> to paths that DuckDB lists by itself.</summary>
    /// <exception cref="QueryException">A local folder or glob has files that are not in their table's latest version.</exception>
    public static void RefuseDeltaTables(DuckDBConnection database, IEnumerable<string> paths)
    {
        foreach (var path in paths.Where(path => !StoreFiles.IsStorePath(path) && (IsGlob(path) || Directory.Exists(path))))
            RefuseDeltaTable(path, List(database, IsGlob(path) ? path : Path.Combine(path, "**")));
    }

    /// <exception cref="QueryException">DuckDB would skip a file that a glob matches by the rules of Windows.</exception>
    public static void RefuseOtherCase(DuckDBConnection database, IEnumerable<string> paths)
    {
        foreach (var path in paths.Where(path => !StoreFiles.IsStorePath(path)))
        {
            if (InAnyCase(database, path)?.Except(List(database, path), StringComparer.OrdinalIgnoreCase).FirstOrDefault() is { } skipped)
                throw new QueryException($"{path} would skip {skipped}: in this call, a glob is case-sensitive. Write {AnyCase(path)}.");
        }
    }

    private static string Local(string path) => path.StartsWith("file:/", StringComparison.Ordinal) ? FileGrants.Resolve(path) : path;

    /// <summary>Lists a pattern by the rule of <see cref="Glob.MeaningsOf"/>. DuckDB would try sets first.</summary>
    /// <exception cref="QueryException">DuckDB would take the name of a file for a glob, and read other files in its place.</exception>
    private static IReadOnlyList<string> Match(DuckDBConnection database, string pattern)
    {
        var literal = pattern.Replace("[", "[[]", StringComparison.Ordinal);
        var files = literal != pattern && List(database, literal) is { Count: > 0 } named ? named : List(database, pattern);
        foreach (var file in files.Where(IsGlob))
        {
            if (List(database, file).FirstOrDefault(other => other != file) is { } other)
                throw new QueryException($"{file} cannot be read, because its name is also a glob that matches {other}. Rename it.");
        }

        return files;
    }

    /// <summary>On Windows, lists a glob's files regardless of their case. Returns null for other paths and systems.</summary>
    private static IReadOnlyList<string>? InAnyCase(DuckDBConnection database, string path) =>
        OperatingSystem.IsWindows() && IsGlob(path) ? List(database, AnyCase(path)) : null;

    private static string AnyCase(string glob) => string.Join('\\', glob.Split('/', '\\').Select(name => IsGlob(name)
        ? LetterOrSet().Replace(name, one => one.Length > 1 ? one.Value : $"[{one.Value.ToLowerInvariant()}{one.Value.ToUpperInvariant()}]")
        : name));

    /// <summary>The silo checks the paths in stores.</summary>
    private static void RefuseDeltaTable(string path, IEnumerable<string> files)
    {
        if (!StoreFiles.IsStorePath(path) && DeltaFolders.FindLocal(files.Where(file => file != path)) is { } table)
            throw new QueryException(DeltaFolders.Refusal(path, table));
    }

    private static string[] Data(string path, IEnumerable<string> files)
    {
        path = path.StartsWith('~') ? Environment.GetFolderPath(Environment.SpecialFolder.UserProfile) + path[1..] : path;
        var inputs = StoreFiles.Inputs;
        string[] data = [.. files.Where(file => DataFiles.IsData(inputs.PathOf(path), inputs.PathOf(file)))];
        RefuseDeltaTable(path, data);
        return data;
    }

    [GeneratedRegex(@"\[[^\]]*\]|[a-zA-Z]")]
    private static partial Regex LetterOrSet();
}

/// <summary>The files of a table.</summary>
/// <param name="Function">The table function for their format; <c>read_csv</c> for workbooks, too.</param>
/// <param name="Files">Their names.</param>
/// <param name="AreAsNamed">Whether DuckDB finds the same files by the name in the query.</param>
internal sealed record FoundFiles(string Function, IReadOnlyList<string> Files, bool AreAsNamed)
{
    /// <summary>A key that uniquely identifies this table.</summary>
    public string Key => string.Join('\0', [Function, $"{AreAsNamed}", $"{Options}", Environment.CurrentDirectory, .. Files]);

    public ReadOptions Options { get; init; } = ReadOptions.None;

    /// <summary>The columns of text files that are not read by their inferred types.</summary>
    public Dictionary<string, TypedColumn> Types { get; init; } = [];
}
