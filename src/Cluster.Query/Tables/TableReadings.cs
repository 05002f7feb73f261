using Cluster.Formats;
using Cluster.Sql.Protocol;
using DuckDB.NET.Data;

namespace Cluster.Query;

/// <summary>How much of a table is inspected.</summary>
internal enum Inspection
{
    /// <summary>Its first rows, so that all workers come to the same result.</summary>
    Sample,

    /// <summary>Its first rows, unless an earlier query has had all of them inspected.</summary>
    Known,
    Whole,
}

/// <summary>Decides how files are read, and caches the decision until they change.</summary>
internal static class TableReadings
{
    /// <summary>Matches DuckDB's sample size for type inference.</summary>
    public const int SampleRows = 20_480;

    private const int MaxKnown = 256;

    private static readonly Dictionary<(string Files, bool IsWhole), (FileVersion?[] Versions, TableReading Reading)> Known = [];

    /// <summary>Returns how to read the files.</summary>
    /// <param name="database">The query's connection.</param>
    /// <param name="table">The files.</param>
    /// <param name="depth">How much of them is inspected.</param>
    /// <param name="folder">A folder that is deleted after the query.</param>
    /// <param name="maxBytes">The maximum total size of the converted copies in that folder.</param>
    /// <exception cref="QueryException">The files cannot be read without a guess.</exception>
    public static TableReading Of(DuckDBConnection database, FoundFiles table, Inspection depth, string folder, long maxBytes)
    {
        var versions = table.Files.Select(FileVersion.Of).ToArray();
        var key = string.Concat(table.Types.Select(type => $"\0{type}").Prepend(table.Key));
        var isWhole = depth == Inspection.Whole || table.Options.InspectsAll || (depth == Inspection.Known && IsKnown(true));
        if (IsKnown(isWhole))
            return Known[(key, isWhole)].Reading;

        var isSettled = Array.TrueForAll(versions, version => version is { IsSettled: true });
        var reading = Inspect(database, table, isWhole, folder, maxBytes);
        if (isSettled && !reading.IsCopy)
        {
            if (Known.Count == MaxKnown)
                Known.Clear();

            Known[(key, isWhole)] = (versions, reading);
        }

        return reading;

        bool IsKnown(bool whole) => Known.TryGetValue((key, whole), out var known) && known.Versions.SequenceEqual(versions);
    }

    private static TableReading Inspect(DuckDBConnection database, FoundFiles table, bool isWhole, string folder, long maxBytes)
    {
        if (table.Function == "read_parquet")
        {
            StoreFiles.Fetch(table.Files, without: null);
            var parquet = ParquetTable.Read(database, table.Files);
            return parquet.IsDefault && !table.AreAsNamed && table.Files.Any(StoreFiles.Inputs.Files.ContainsKey)
                ? ParquetTable.ForShares(database, table.Files)
                : parquet;
        }

        // An empty workbook is damaged, and has an error of its own.
        var filled = NotEmpty(database, table.Files).ToHashSet();
        var files = table.Files.Where(file => filled.Contains(file) || WorkbookText.IsWorkbook(file)).ToList();
        try
        {
            var encoding = table.Options.Text("encoding");
            var texts = table with { Files = files.ConvertAll(file => TextFiles.InUtf8(file, encoding, folder, maxBytes)) };
            var reading = files.Count == 0 ? null : Read(texts, isWhole);
            if (reading is null)
                return new TableReading([new(table.Files, table.Function, "")]) { IsDefault = true, IsEmpty = true };

            FolderColumns.RefuseContradiction(database, texts, reading.OwnColumns, plain => Read(plain, whole: true)!);
            return texts.Files.SequenceEqual(files) ? reading : reading with { IsCopy = true, IsDivisible = false };
        }
        catch (TableException e)
        {
            throw TextFiles.Refusal(e);
        }
        catch (Exception e) when (e is IOException or UnauthorizedAccessException)
        {
            throw new QueryException($"{files[0]}{(files.Count > 1 ? " or a file beside it" : "")} cannot be read: {e.Message}");
        }

        TableReading? Read(FoundFiles texts, bool whole)
        {
            if (texts.Options.DeclareAll())
                return new TableReading([new(texts.Files, texts.Function, texts.Options.ForText)]) { IsDivisible = false };

            var found = texts.Function == "read_csv"
                ? CsvTable.Read(database, texts, whole, folder, maxBytes)
                : JsonTable.Read(database, texts, whole);
            return found is null || texts.Options.FileColumn is not { } name
                ? found
                : found with { FileColumn = name, IsDivisible = false };
        }
    }

    /// <summary>DuckDB opens each file before this program does, so that its access restrictions also apply here.</summary>
    public static List<string> NotEmpty(DuckDBConnection database, IReadOnlyList<string> files)
    {
        var literal = files.Select(SqlText.WithoutWildcards);
        var sizes = Database.Rows(database, $"SELECT size FROM read_blob({Database.List(literal)})", row => row.GetInt64(0));
        return sizes.Count == files.Count
            ? [.. files.Where((_, index) => sizes[index] > 0)]
            : throw new QueryException($"{files[0]} or a file beside it disappeared while the query ran. Run it again.");
    }
}
