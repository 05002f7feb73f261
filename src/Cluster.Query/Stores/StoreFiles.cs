using System.Text;
using System.Text.Json;
using Cluster.Sql.Protocol;

namespace Cluster.Query;

/// <summary>
/// The files in stores that the current query may read. On request, the silo links them below the worker's current directory. DuckDB knows
/// only the links, so the worker replaces their names by store paths wherever a user sees them.
/// </summary>
internal static class StoreFiles
{
    public const string NotComputed = "Write a store path as a string literal or pass it as a parameter: it cannot be computed.";

    private static readonly Dictionary<string, bool> IsWhole = new(StringComparer.Ordinal);
    private static readonly Queue<FileFetch> Later = [];
    private static Func<WorkerFrame, WorkerFrame>? _askSilo;
    private static bool _mayOnlyAnalyse;

    public static QueryInputs Inputs { get; private set; } = new();

    public static void BeginQuery(WorkerRequest request, Func<WorkerFrame, WorkerFrame> askSilo)
    {
        (Inputs, _askSilo, _mayOnlyAnalyse) = (request.Inputs ?? new(), askSilo, request.AnalyseFrom < long.MaxValue);
        IsWhole.Clear();
        Later.Clear();
        DeletionFilter.BeginQuery();
    }

    /// <summary>Whether a path has the form of a store path or a link. The silo decides whether such a store exists.</summary>
    public static bool IsStorePath(string path) =>
        QueryInputs.IsLink(path) || (path.Split("://", 2) is [var scheme, _] && scheme.ToUpperInvariant() is "STORE" or "S3" or "AZ");

    /// <summary>The expression for the store path of the link or copy that a column names. It keeps other values.</summary>
    public static string PathIn(string column)
    {
        column = TextFiles.OriginalIn(column);
        var plain = $"replace({column}, '{QueryInputs.LinkScheme}//', '{QueryInputs.PathScheme}//')";
        var others = Inputs.Files.Where(file => file.Value.Path is not null).ToList();
        var paths = $"map({Database.List(others.Select(file => file.Key))}, {Database.List(others.Select(file => file.Value.Path!))})";
        return Inputs.Files.Count == 0 ? column
            : others.Count == 0 ? plain
            : $"coalesce({paths}[{column}], {plain})";
    }

    /// <summary>Gives an answer's error and warnings the store paths.</summary>
    public static WorkerFrame Show(WorkerFrame answer) => answer with
    {
        Content = answer.Kind == WorkerFrameKind.Failure
            ? Encoding.UTF8.GetBytes(Show(Encoding.UTF8.GetString(answer.Content)))
            : answer.Content,
        Warnings = answer.Warnings?.Select(Show).ToList(),
    };

    private static string Show(string text) => Inputs.Show(TextFiles.Show(text));

    public static bool IsFolder(string path) => Inputs.Listings.ContainsKey(path) && !FolderTables.IsGlob(path);

    /// <summary>The files of a store's file, folder or glob; null for other paths.</summary>
    public static string[]? List(string path) =>
        Inputs.Listings.GetValueOrDefault(path) ?? (Inputs.Files.ContainsKey(path) ? [path] : null);

    /// <summary>Fetches columns. If an analysis may come first, fetches footers and defers the rest to <see cref="FetchNoted"/>.</summary>
    public static void FetchColumns(IReadOnlyList<string> files, string[] without)
    {
        Fetch(files, _mayOnlyAnalyse ? null : without);
        if (_mayOnlyAnalyse)
            Later.Enqueue(new FileFetch([.. files], without));
    }

    public static void FetchNoted()
    {
        while (Later.TryDequeue(out var fetch))
            Fetch(fetch.Paths, fetch.Without);
    }

    /// <summary>Makes store files readable by this worker. Ignores local paths.</summary>
    /// <exception cref="QueryException">The silo cannot fetch one.</exception>
    public static void Fetch(IEnumerable<string> files) => Fetch(files, []);

    /// <summary>Fetches files without some columns. See <see cref="FileFetch.Without"/>.</summary>
    public static void Fetch(IEnumerable<string> files, string[]? without)
    {
        bool IsFetched(string file) => IsWhole.TryGetValue(file, out var isWhole) && (isWhole || without is null);
        var missing = files.Distinct().Where(file => Inputs.Files.ContainsKey(file) && !IsFetched(file)).ToArray();
        Array.ForEach(missing, file => IsWhole[file] = without is []);
        var request = new FileFetch(missing, without);
        if (missing.Length > 0 && _askSilo!(new WorkerFrame(WorkerFrameKind.Fetch, JsonSerializer.SerializeToUtf8Bytes(request)))
            is { Kind: WorkerFrameKind.Failure } failure)
        {
            throw new QueryException(Encoding.UTF8.GetString(failure.Content));
        }
    }
}
