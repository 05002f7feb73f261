using System.Text;
using System.Text.RegularExpressions;
using Cluster.Shared;
using Cluster.Sql.Protocol;
using DuckDB.NET.Data;

namespace Cluster.Query;

/// <summary>Makes a slice of a table readable as <see cref="FileSlice.Table"/>.</summary>
internal static partial class SliceTable
{
    private const int CopyBytes = 1 << 20;

    /// <summary>Creates the table. DuckDB cannot read a range of lines, so the range is copied into a folder, up to a size limit.</summary>
    /// <exception cref="QueryException">The file cannot be divided there.</exception>
    public static void Create(DuckDBConnection database, WorkerRequest request, UsedColumns columns, string folder)
    {
        var slice = FileSlice.Read(request.Slice);
        var pieces = slice.Pieces ?? [slice];
        var groups = pieces.SelectMany((piece, index) => piece.From is null
            ? piece.Groups.Select(group => group.Table is null ? group : CatalogTables.Reading(database, group))
            : [Cut(database, piece, Path.Combine(folder, $"piece-{index}"), request.SpillBytes)]).ToList();
        LateRows.Check(database, groups, request.Threads);
        var files = pieces.SelectMany(piece => piece.Groups).SelectMany(group => group.Files);
        TextFiles.Note(pieces[0].Groups[0].Function == "read_parquet" ? [] : files);
        var rows = columns.Select(database, pieces[0].Groups[0].Function, [.. files], Reading(groups));
        Database.Run(database, $"CREATE TEMP VIEW \"{FileSlice.Table}\" AS {rows}");
    }

    /// <summary>Builds the query that reads the given file groups.</summary>
    public static string Reading(IEnumerable<FileGroup> groups) => new TableReading([.. groups]).Query(withFileName: false);

    private static FileGroup Cut(DuckDBConnection database, FileSlice slice, string folder, long maxBytes)
    {
        var (group, file) = (slice.Groups[0], slice.Groups[0].Files[0]);
        StoreFiles.Fetch([file]);

        // Let DuckDB check that this file may be read.
        if (TableReadings.NotEmpty(database, [file]) is [])
            throw new QueryException($"{file} is empty.");

        // DuckDB derives columns from folders such as year=2024, so the copy's path must include them.
        var partitions = file.Split('/', '\\')[..^1].Where(name => name.Contains('=', StringComparison.Ordinal));
        var copy = Path.Combine([folder, .. partitions, "slice"]);
        try
        {
            Directory.CreateDirectory(Path.GetDirectoryName(copy)!);
            Copy(file, slice, copy, maxBytes);
        }
        catch (Exception e) when (e is IOException or UnauthorizedAccessException)
        {
            throw new QueryException($"A part of {file} could not be copied: {e.Message}");
        }

        var options = slice.From == 0 || group.Csv is null ? group.Options
            : Preamble().Match(group.Options) is { Success: true } lines ? $"skip = 0, header = false, {group.Options[lines.Length..]}"
            : throw new QueryException($"The settings of {file} do not say where its rows begin.");
        return group with { Files = [copy], Options = options };
    }

    private static void Copy(string name, FileSlice slice, string path, long maxBytes)
    {
        using var file = Disk.OpenRead(name);
        var csv = slice.Groups[0].Csv;
        var lines = new LineScanner(file, csv);
        lines.PassPreamble();
        var start = slice.From == 0 ? 0 : lines.JumpTo(slice.From!.Value);
        var end = slice.To is { } to ? lines.Next(to) : file.Length;
        if (end - start > maxBytes)
            throw new QueryException($"A part of {name} has more than Cluster:Sql:SpillBytes.");

        using var copy = new FileStream(path, FileMode.Create, FileAccess.Write, FileShare.None, bufferSize: 0);
        file.Position = start;
        var buffer = new byte[CopyBytes];
        var hasLateQuote = false;
        for (var at = start; at < end && file.Read(buffer, 0, (int)Math.Min(buffer.Length, end - at)) is > 0 and var read; at += read)
        {
            var bytes = buffer.AsSpan(0, read);
            hasLateQuote |= csv is { HasQuotes: false, Quote: { } quote } && bytes.Contains((byte)quote);

            // DuckDB would drop a byte-order mark at the start of the copy, but keeps one in the middle of the file.
            if (at == start && start > 0 && bytes.StartsWith(Encoding.UTF8.Preamble))
                throw new QueryException($"{name} has a byte-order mark at byte {start:N0}, so that it cannot be divided.");

            copy.Write(bytes);
        }

        // The split points were chosen without scanning for quotes. They are valid if no slice ends inside quotes.
        if (hasLateQuote && csv! with { HasQuotes = true } is var quoted
            && !(FileSlice.CanCut(slice.Groups[0] with { Csv = quoted }) && LineScanner.HasWholeRows(file, quoted, start, end)))
        {
            throw new QueryException($"{name} has quotes only after its first rows, and cannot be divided at byte {end:N0}.");
        }
    }

    [GeneratedRegex(@"^skip = \d+, header = (true|false), ")]
    private static partial Regex Preamble();
}
