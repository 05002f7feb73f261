using System.Collections.Concurrent;
using System.Text.Json;
using System.Text.Json.Nodes;
using Cluster.Formats;
using Cluster.Sql.Protocol;
using DuckDB.NET.Data;
using static Cluster.Query.TableUses;

namespace Cluster.Query;

/// <summary>
/// Searches the rows beyond a sample for <see cref="LateSigns"/>. A search of the bytes costs much less than letting DuckDB read columns
/// that the query does not use.
/// </summary>
internal static class LateRows
{
    private const int WindowBytes = 1 << 20;

    /// <summary>How far a row that begins in a window is followed beyond it.</summary>
    private const int OverlapBytes = 64 << 10;

    private const int WindowsOfTask = 8;
    private const int MaxKnown = 100_000;

    private static readonly string[] Filters = ["where_clause", "having", "qualify", "sample"];

    /// <summary>The searches that found nothing.</summary>
    private static readonly HashSet<(string Path, FileVersion? Version, string Signs)> KnownClean = [];

    /// <summary>Fails the query if a file has a sign, so that it runs again with all rows inspected.</summary>
    /// <exception cref="QueryException">A file cannot be read.</exception>
    public static void Check(DuckDBConnection database, IEnumerable<FileGroup> groups, int threads)
    {
        foreach (var group in groups.Where(group => group.Search is not null))
        {
            var signs = JsonSerializer.Serialize(group.Search);
            var open = group.Files.Select(file => (Path: file, Version: FileVersion.Of(file), signs))
                .Where(file => !KnownClean.Contains(file)).ToList();
            if (open.Count == 0)
                continue;

            var files = open.ConvertAll(file => file.Path);
            StoreFiles.Fetch(files);
            if (Find(TableReadings.NotEmpty(database, files), new SignSearch(group.Search!), threads) is { } found)
                Database.Run(database, $"SELECT {ColumnReading.Error(found)}");

            if (KnownClean.Count > MaxKnown)
                KnownClean.Clear();

            KnownClean.UnionWith(open.Where(file => file.Version is { IsSettled: true }));
        }
    }

    /// <summary>The most rows of a file that a query reads. A look at the first rows of a huge file must not wait for a search.</summary>
    public static long MaxRowsRead(CheckedQuery query, WorkerRequest request, Func<JsonObject, bool> isFile)
    {
        if (query.Tree is null || !QueryTree.IsAnalysable(query.Tree))
            return long.MaxValue;

        var root = QueryTree.Root(query.Tree);
        if (Text(root["from_table"], "show_type") == "DESCRIBE" && Nodes(root).All(node => Text(node, "class") != "SUBQUERY"))
            return 0;

        var streamsRows = request is { AsArrow: false, Output: "", StoreAs: [] };
        var shown = streamsRows ? request.MaxRows + 1L : long.MaxValue;
        var readsFile = root["from_table"] is JsonObject table && isFile(table) && table["sample"] is null;
        return !readsFile || !OnlyShowsRows(root) ? long.MaxValue : root["modifiers"]!.AsArray() switch
        {
            [] => shown,
            [{ } only] when Text(only, "type") == "LIMIT_MODIFIER" && only["offset"] is null => Math.Min(shown, Count(only["limit"])),
            _ => long.MaxValue,
        };

        static long Count(JsonNode? limit) => Text(limit, "class") == "CONSTANT" && limit!["value"]!["value"] is JsonValue value
            && value.TryGetValue<long>(out var rows) ? rows : long.MaxValue;
    }

    private static bool OnlyShowsRows(JsonObject root)
    {
        var hasClause = Array.Exists(Filters, clause => root[clause] is not null);
        var isGrouped = root["group_sets"] is JsonArray { Count: > 0 } || Text(root, "aggregate_handling") != "STANDARD_HANDLING";
        var computes = Nodes(root["select_list"]).Any(node => Text(node, "class") is "FUNCTION" or "WINDOW" or "SUBQUERY");
        return !(hasClause || isGrouped || computes);
    }

    /// <summary>Returns a file that has a sign, or null.</summary>
    private static string? Find(List<string> files, SignSearch search, int threads)
    {
        const long TaskBytes = WindowsOfTask * WindowBytes;
        var tasks =
            from file in files
            let isCompressed = TextFormat.CompressionOf(file) != TextContainer.None
            from part in Enumerable.Range(0, isCompressed ? 1 : (int)((FileVersion.Of(file)?.Bytes ?? Length(file)) / TaskBytes) + 1)
            select (File: file, IsCompressed: isCompressed, Start: part * TaskBytes);
        var findings = new ConcurrentQueue<(string File, QueryException? Fault)>();
        var options = new ParallelOptions { MaxDegreeOfParallelism = threads };
        Parallel.ForEach(tasks.ToList(), options, () => new byte[WindowBytes + OverlapBytes], Run, _ => { });
        return !findings.TryPeek(out var first) ? null : first.Fault is { } fault ? throw fault : first.File;

        byte[] Run((string File, bool IsCompressed, long Start) task, ParallelLoopState loop, byte[] buffer)
        {
            var hasSign = false;
            var failure = TextFiles.FaultOf(task.File, () =>
            {
                if (task.IsCompressed)
                {
                    TextFiles.ReadWhole(task.File, text => hasSign = HasSign(text, buffer, search, isAtStart: true, int.MaxValue));
                    return;
                }

                using var text = TextFiles.Share(task.File);
                text.Position = task.Start;
                hasSign = HasSign(text, buffer, search, task.Start == 0, WindowsOfTask);
            });
            if (hasSign || failure is not null)
            {
                findings.Enqueue((task.File, failure));
                loop.Stop();
            }

            return buffer;
        }

        static long Length(string file) => new FileInfo(file).Length;
    }

    private static bool HasSign(Stream text, byte[] buffer, SignSearch search, bool isAtStart, int windows)
    {
        for (int window = 0, kept = 0; window < windows; window++, kept = OverlapBytes)
        {
            var length = kept + text.ReadAtLeast(buffer.AsSpan(kept), buffer.Length - kept, throwOnEndOfStream: false);
            var isLast = length < buffer.Length;
            if (search.Finds(buffer.AsSpan(0, length), isLast ? length : WindowBytes, startsLine: isAtStart && window == 0))
                return true;
            if (isLast)
                break;

            buffer.AsSpan(WindowBytes).CopyTo(buffer);
        }

        return false;
    }
}
