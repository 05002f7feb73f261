using System.Text;
using System.Text.Json;
using System.Text.RegularExpressions;
using Cluster.Sql.Protocol;

namespace Cluster.Query;

/// <summary>
/// The files in stores that the current query may read. On request, the silo links them below the worker's current directory, where
/// <c>store://main/a.csv</c> is an ordinary relative path. DuckDB therefore shows store paths in errors, plans and <c>filename</c>.
/// </summary>
internal static partial class StoreFiles
{
    public const string NotComputed = "Write a store path as a string literal or pass it as a parameter: it cannot be computed.";

    private static readonly HashSet<string> Fetched = new(StringComparer.Ordinal);
    private static Func<WorkerFrame, WorkerFrame>? _askSilo;

    public static QueryInputs Inputs { get; private set; } = new();

    public static void BeginQuery(QueryInputs? inputs, Func<WorkerFrame, WorkerFrame> askSilo)
    {
        (Inputs, _askSilo) = (inputs ?? new(), askSilo);
        Fetched.Clear();
    }

    /// <summary>Whether a path has the form of a store path. The silo decides whether such a store exists.</summary>
    public static bool IsStorePath(string path) =>
        path.Split("://", 2) is [var scheme, _] && scheme.ToUpperInvariant() is "STORE" or "S3" or "AZ";

    public static bool IsFolder(string path) => Inputs.Listings.ContainsKey(path) && !FolderTables.IsGlob(path);

    /// <summary>The files of a store's file, folder or glob; null for other paths.</summary>
    public static string[]? List(string path) =>
        Inputs.Listings.GetValueOrDefault(path) ?? (Inputs.Files.ContainsKey(path) ? [path] : null);

    /// <summary>The store's files that DuckDB opens for a path, which <see cref="SqlText.WithoutWildcards"/> may have written.</summary>
    public static string[] Matches(string path) => List(path) ?? [EscapedWildcard().Replace(path, "$1")];

    /// <summary>Makes those of the files readable that are in stores.</summary>
    /// <exception cref="QueryException">The silo cannot fetch one.</exception>
    public static void Fetch(IEnumerable<string> files)
    {
        var missing = files.Where(file => Inputs.Files.ContainsKey(file) && Fetched.Add(file)).ToArray();
        if (missing.Length > 0 && _askSilo!(new WorkerFrame(WorkerFrameKind.Fetch, JsonSerializer.SerializeToUtf8Bytes(missing)))
            is { Kind: WorkerFrameKind.Failure } failure)
        {
            throw new QueryException(Encoding.UTF8.GetString(failure.Content));
        }
    }

    [GeneratedRegex(@"\[([*?[])\]")]
    private static partial Regex EscapedWildcard();
}
