using System.Collections.Concurrent;
using System.Text.Json.Nodes;
using System.Text.RegularExpressions;
using Cluster.Formats;
using Cluster.Shared;
using Cluster.Sql.Protocol;
using DuckDB.NET.Data;
using static Cluster.Query.TableUses;

namespace Cluster.Query;

/// <summary>
/// Applies <see cref="TextFormat"/> to the text files of the current query. DuckDB reads UTF-8 in place, and other encodings from a copy.
/// It takes a truncated compressed file for a whole one, so each version of such a file is decompressed once before a query reads it.
/// </summary>
internal static partial class TextFiles
{
    private const int MaxKnown = 100_000;
    private const int SampleBytes = 4096;

    private static readonly ConcurrentDictionary<(string Path, FileVersion? Version), bool> KnownWhole = [];
    private static readonly HashSet<string> Noted = new(StringComparer.Ordinal);
    private static readonly Dictionary<(string File, string? Encoding), string> Copies = [];
    private static long _copiedBytes;

    private static IEnumerable<string> InPlace => Noted.Except(Copies.Keys.Select(key => key.File));

    public static void BeginQuery()
    {
        Noted.Clear();
        Copies.Clear();
        _copiedBytes = 0;
    }

    /// <summary>Notes files that DuckDB is going to read.</summary>
    public static void Note(IEnumerable<string> files) => Noted.UnionWith(files);

    public static FileStream Share(string path) => new(Disk.OpenShared(path), FileAccess.Read);

    /// <summary>The text of a file, or of a result of <see cref="InUtf8"/>.</summary>
    /// <exception cref="TableException">A workbook cannot be read. Reading throws it for invalid text.</exception>
    public static Stream Open(string path, string? sheet = null) =>
        Copies.ContainsValue(path) ? Share(path) : Open(path, FormatOf(path, sheet: sheet));

    /// <summary>Returns the file if it is a workbook or DuckDB can read it in place, and otherwise a copy of its text.</summary>
    /// <param name="file">The file.</param>
    /// <param name="encoding">The user's option.</param>
    /// <param name="folder">A folder that is deleted after the query.</param>
    /// <param name="maxBytes">The maximum total size of the copies.</param>
    /// <exception cref="TableException">The file is not valid text.</exception>
    public static string InUtf8(string file, string? encoding, string folder, long maxBytes)
    {
        if (Copies.TryGetValue((file, encoding), out var known))
            return known;

        // DuckDB takes the compression from the name.
        var format = FormatOf(file, encoding);
        if (format.Container == TextContainer.Workbook || (!format.IsDecoded && format.Container == TextFormat.CompressionOf(file)))
            return file;

        // DuckDB derives columns from folders such as year=2024, so the copy's path must include them.
        var partitions = file.Split('/', Path.DirectorySeparatorChar)[..^1].Where(name => name.Contains('=', StringComparison.Ordinal));
        var path = Path.Combine(Directory.CreateDirectory(Path.Combine([folder, $"{Guid.NewGuid():N}", .. partitions])).FullName, "text");
        using var text = Open(file, format);
        using var copy = File.Create(path);
        var buffer = new byte[1 << 16];
        for (int read; (read = text.Read(buffer)) > 0; copy.Write(buffer, 0, read))
        {
            if ((_copiedBytes += read) > maxBytes)
                throw new QueryException($"{file} must be converted, and Cluster:Sql:SpillBytes leaves no room for that. Raise it.");
        }

        return Copies[(file, encoding)] = path;
    }

    /// <summary>Replaces the names of copies in a message by those of their files.</summary>
    public static string Show(string text) =>
        Copies.Aggregate(text, (shown, copy) => shown.Replace(copy.Value, copy.Key.File, StringComparison.Ordinal));

    /// <summary>The expression for the file whose copy a column names. It keeps other values.</summary>
    public static string OriginalIn(string column) => Copies.Count == 0 ? column
        : $"coalesce(map({Database.List(Copies.Values)}, {Database.List(Copies.Keys.Select(key => key.File))})[{column}], {column})";

    /// <summary>Checks the files of tables and calls that DuckDB reads by its own rules, whatever their paths are computed from.</summary>
    /// <exception cref="QueryException">A file cannot be decompressed, or is in UTF-16 without the option for that.</exception>
    public static void CheckCalls(DuckDBConnection database, IEnumerable<JsonObject> calls, List<DuckDBParameter> parameters, int threads)
    {
        foreach (var call in calls)
        {
            // A name that our rules do not resolve, such as log.txt.gz.
            if (Text(call, "table_name") is { } name && TextFormat.CompressionOf(name) != TextContainer.None)
                CheckWhole(FilesIn(database, $"FROM read_blob({SqlText.Quoted(name)})", []), threads);

            if (call["function"]?["children"] is not (JsonArray and [{ } argument, ..]))
                continue;

            if (SqlText.IsSameName(NameOf(call), AllowedFunctions.Query))
            {
                CheckCalls(database, TableUses.Of(database, Text(argument["value"], "value")!).Sources, parameters, threads);
            }
            else if (TextReader().IsMatch(NameOf(call)!))
            {
                var files = FilesOf(database, call, parameters);
                CheckWhole(files, threads);
                if (!QueryTree.Options(call).Any(option => IsEncoding(option.Name)))
                    files.ForEach(NoteUtf8);
            }
        }
    }

    /// <summary>Checks the noted files that DuckDB decompresses.</summary>
    /// <exception cref="QueryException">One is damaged, or was cut off.</exception>
    public static void CheckCompressed(DuckDBConnection database, int threads)
    {
        var compressed = InPlace.Where(file => TextFormat.CompressionOf(file) != TextContainer.None).ToList();
        StoreFiles.Fetch(compressed);
        if (compressed.Count > 0)
            CheckWhole(TableReadings.NotEmpty(database, compressed), threads);
    }

    /// <summary>Returns the error of all readers for a file that DuckDB failed on because it is not valid text; otherwise null.</summary>
    public static string? CauseOf(DuckDBException failure, WorkerRequest request) => InPlace
        .Where(file => TextFault().IsMatch(failure.Message) && FileGrants.MayRead(request, file))
        .Select(file => FaultOf(file, () => ReadToEnd(Open(file)))?.Message)
        .FirstOrDefault(fault => fault is not null);

    /// <summary>Lets an action read a compressed file's text, and checks that the file is whole.</summary>
    public static void ReadWhole(string file, Action<Stream> read)
    {
        var version = FileVersion.Of(file);
        if (FormatOf(file) is { IsCompressed: true } format)
        {
            using var text = format.Decompress(Share(file), file);
            read(text);
            text.CopyTo(Stream.Null);
        }

        if (KnownWhole.Count > MaxKnown)
            KnownWhole.Clear();

        if (version is { IsSettled: true })
            KnownWhole[(file, version)] = true;
    }

    /// <summary>Runs an action that reads a file, and returns its error for the user; null if it has none.</summary>
    public static QueryException? FaultOf(string file, Action read)
    {
        try
        {
            read();
            return null;
        }
        catch (TableException e)
        {
            return Refusal(e);
        }
        catch (Exception e) when (e is IOException or UnauthorizedAccessException)
        {
            return new QueryException($"{file} cannot be read: {e.Message}");
        }
    }

    /// <summary>Adds how SQL spells the option.</summary>
    public static QueryException Refusal(TableException fault) => new(fault is { IsNotText: true, InnerException: null }
        ? $"{fault.Message} In SQL, write read_csv(path, encoding = 'windows-1252'), or the same with read_json."
        : fault.Explain(ReadOptions.Spell));

    /// <summary>DuckDB opens each file before this program does, so that its access restrictions also apply here.</summary>
    private static List<string> FilesOf(DuckDBConnection database, JsonObject call, List<DuckDBParameter> parameters)
    {
        var listing = call["function"]!.DeepClone();
        (listing["function_name"], listing["children"]) = ("read_blob", new JsonArray(listing["children"]![0]!.DeepClone()));
        var table = new JsonObject { ["type"] = "TABLE_FUNCTION", ["function"] = listing };
        var rows = ParseTree.ToText(database, QueryTree.ToStatement(QueryTree.SelectAll(table)));
        return FilesIn(database, rows, ResultColumns.Used(database, rows, parameters));
    }

    private static List<string> FilesIn(DuckDBConnection database, string blobs, IEnumerable<DuckDBParameter> parameters) =>
        Database.Rows(database, $"SELECT filename FROM ({blobs}) WHERE size > 0", row => row.GetString(0), parameters)
            .ConvertAll(name => File.Exists(name) ? name : FileGrants.Resolve(name));

    /// <summary>DuckDB refuses invalid text unless an option excuses it, but takes UTF-16 for valid UTF-8.</summary>
    private static void NoteUtf8(string file)
    {
        Noted.Add(file);
        if (FaultOf(file, ThrowIfNul) is { } fault)
            throw fault;

        void ThrowIfNul()
        {
            var head = new byte[SampleBytes];
            using var content = FormatOf(file).Decompress(Share(file), file);
            var nul = Array.IndexOf(head, (byte)0, 0, content.ReadAtLeast(head, head.Length, throwOnEndOfStream: false));
            if (nul >= 0)
                throw new TableException(TextFormat.Plain.Refusal(file, head.AsSpan(0, nul).Count((byte)'\n') + 1)) { IsNotText = true };
        }
    }

    private static void CheckWhole(List<string> files, int threads)
    {
        var faults = new QueryException?[files.Count];
        Parallel.For(0, files.Count, new() { MaxDegreeOfParallelism = threads }, i =>
        {
            if (!KnownWhole.ContainsKey((files[i], FileVersion.Of(files[i]))))
                faults[i] = FaultOf(files[i], () => ReadWhole(files[i], _ => { }));
        });
        if (Array.Find(faults, fault => fault is not null) is { } first)
            throw first;
    }

    private static void ReadToEnd(Stream content)
    {
        using (content)
            content.CopyTo(Stream.Null);
    }

    private static TextFormat FormatOf(string path, string? encoding = null, string? sheet = null)
    {
        Span<byte> head = stackalloc byte[TextFormat.HeadBytes];
        using var file = Share(path);
        head = head[..file.ReadAtLeast(head, head.Length, throwOnEndOfStream: false)];
        return TextFormat.Of(encoding).Detect(head, () => Share(path), path, new SheetChoice(sheet));
    }

    private static Stream Open(string path, TextFormat format) => format.Validate(format.Open(Share(path), path), path);

    [GeneratedRegex("^read_(csv|json|ndjson)", RegexOptions.IgnoreCase)]
    private static partial Regex TextReader();

    [GeneratedRegex("Malformed JSON|Invalid unicode|^IO Error: (?!No files)|^INTERNAL", RegexOptions.IgnoreCase)]
    private static partial Regex TextFault();
}
