using System.Text.RegularExpressions;
using Cluster.Formats;
using Cluster.Sql.Protocol;
using DuckDB.NET.Data;

namespace Cluster.Query;

/// <summary>
/// Controls DuckDB's file access. DuckDB supports only allowlists, and the silo's data is usually below a folder that queries may read.
/// So the lists begin empty. When DuckDB refuses a path that <see cref="PathRules"/> allows, the path is added and the query runs again.
/// A folder is added whole only if nothing below it is protected. DuckDB resolves links and <c>..</c> before it consults the lists.
/// </summary>
internal static partial class FileGrants
{
    private const int MaxKept = 10_000;

    private static readonly HashSet<string> Folders = new(StringComparer.Ordinal);
    private static readonly HashSet<string> Paths = new(StringComparer.Ordinal);
    private static readonly EnumerationOptions NoLinks = new() { AttributesToSkip = FileAttributes.ReparsePoint };

    /// <summary>Changes when the lists do. A database's lists cannot be changed once it is open.</summary>
    public static int Version { get; private set; }

    /// <summary>Runs a query, and retries it whenever DuckDB denies a path that the rules allow.</summary>
    /// <exception cref="QueryException">The query reads a path that the rules deny.</exception>
    public static WorkerFrame Run(WorkerRequest request, Func<WorkerFrame> query)
    {
        if (Folders.Count + Paths.Count > MaxKept)
        {
            Folders.Clear();
            Paths.Clear();
        }

        // Most queries name their files in quotes, and need no second run.
        var rules = RulesOf(request);
        foreach (var file in request.Text.Split('\'', '"').Where(text => text.Contains('.', StringComparison.Ordinal) && File.Exists(text)))
            Grant(rules, Resolve(file), withNeighbours: false);

        while (true)
        {
            try
            {
                return query();
            }
            catch (Exception e) when (e is DuckDBException or QueryException && Refused().Match(e.Message) is { Success: true } refused)
            {
                GrantOrThrow(rules, refused.Groups[1].Value);
            }
        }
    }

    /// <summary>Whether this program may read a file that DuckDB has not opened.</summary>
    public static bool MayRead(WorkerRequest request, string file) =>
        File.Exists(file)
        && (StoreFiles.Inputs.Files.ContainsKey(file) || RulesOf(request).Refusal(RealPath.Of(Path.GetFullPath(file))) is null);

    /// <summary>The statements that confine a new database to the lists and to the worker's own folders.</summary>
    public static string Settings(params string[] own)
    {
        // DuckDB would allow the target of an entry that has become a link since.
        Folders.RemoveWhere(folder => RealPath.Of(folder) != folder);
        Paths.RemoveWhere(path => RealPath.Of(path) != path);
        return $"""
            SET allowed_directories = [{string.Join(", ", Folders.Concat(own).Except([""]).Select(SqlText.Quoted))}];
            SET allowed_paths = [{string.Join(", ", Paths.Select(SqlText.Quoted))}]::VARCHAR[];
            SET enable_external_access = false;
            """;
    }

    private static PathRules RulesOf(WorkerRequest request) =>
        new(request.Protected, ("Cluster:Sql:Folders", request.Folders), ("Cluster:Files:Folders", request.FileFolders));

    private static void GrantOrThrow(PathRules rules, string name)
    {
        if (Address().IsMatch(name))
        {
            throw new QueryException(StoreFiles.IsStorePath(name)
                ? $"{name} cannot be read. {StoreFiles.NotComputed}"
                : $"{name} is not a file, and silos download nothing. Copy the data to files that the silos can read.");
        }

        var (path, before) = (Resolve(name), Version);
        Grant(rules, path, withNeighbours: true);
        if (Version == before)
        {
            var reason = rules.Refusal(path) ?? "the silo cannot tell where it leads. Give its absolute path.";
            throw new QueryException($"{name} may not be read: {reason}");
        }
    }

    /// <summary>Adds the largest folder around a path that is allowed whole, or else the path itself, which may be a glob.</summary>
    private static void Grant(PathRules rules, string path, bool withNeighbours)
    {
        if (rules.Refusal(path) is not null)
            return;

        var top = path;
        while (Path.GetDirectoryName(top) is { } parent && rules.AllowsAllOf(parent))
            top = parent;

        var isFolder = Directory.Exists(top) && rules.AllowsAllOf(top);
        Add(isFolder ? top : path, isFolder);

        // A glob over a thousand files beside the silo's data must not run a thousand times.
        if (withNeighbours && Path.GetDirectoryName(top) is { } mixed && rules.Refusal(mixed) is null && Directory.Exists(mixed))
        {
            var entries = new DirectoryInfo(mixed).EnumerateFileSystemInfos("*", NoLinks);
            foreach (var entry in entries.Where(entry => rules.AllowsAllOf(entry.FullName)))
                Add(entry.FullName, entry is DirectoryInfo);
        }
    }

    private static void Add(string path, bool isFolder) => Version += (isFolder ? Folders : Paths).Add(path) ? 1 : 0;

    /// <summary>The real path of a name as DuckDB understands it.</summary>
    public static string Resolve(string name)
    {
        name = FileAddress().Replace(name, OperatingSystem.IsWindows() ? "" : "/");
        name = name.StartsWith('~') ? Environment.GetFolderPath(Environment.SpecialFolder.UserProfile) + name[1..] : name;
        return RealPath.Of(Path.Combine(Environment.CurrentDirectory, name));
    }

    [GeneratedRegex("""Permission Error: Cannot access file "([^\0]+?)" - file system operations are disabled""")]
    private static partial Regex Refused();

    [GeneratedRegex(@"^(?!file:)\w+://")]
    private static partial Regex Address();

    [GeneratedRegex("^file:(//(localhost)?)?/")]
    private static partial Regex FileAddress();
}
