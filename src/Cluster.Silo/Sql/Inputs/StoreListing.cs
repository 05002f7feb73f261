using System.Text.RegularExpressions;
using Cluster.Silo.Stores;
using Cluster.Sql.Protocol;

namespace Cluster.Silo.Sql.Inputs;

/// <summary>Lists a query's store paths as DuckDB lists local ones. The worker applies the file rules afterwards.</summary>
internal sealed partial class StoreListing(FileStores stores, QueryInputs inputs)
{
    /// <summary>Adds a file to the inputs and returns its path. If the query names a file twice, the first version holds.</summary>
    public string Pin(FileStore store, StoredFile file)
    {
        var path = store.PathOf(file.Key);
        inputs.Files.TryAdd(path, new PinnedFile(file.Length, file.Modified, file.Version));
        return path;
    }

    /// <summary>Adds the files of a file, folder or glob to the inputs, and returns the path by which the worker knows it.</summary>
    /// <exception cref="StoreException">The path has no files, or cannot be listed.</exception>
    public async Task<string> AddAsync(string given, bool allowsFolder, CancellationToken cancellationToken)
    {
        var (store, key) = stores.Resolve(given);
        var path = store.PathOf(key);
        var wildcard = key.AsSpan().IndexOfAny("*?[");
        if (!inputs.Listings.ContainsKey(path) && (wildcard >= 0 || !inputs.Files.ContainsKey(path)))
        {
            var files = wildcard < 0 ? [] : await GlobAsync(store, key, wildcard, cancellationToken).ConfigureAwait(false);
            var named = files.Count > 0 ? null : await store.FindAsync(key, cancellationToken).ConfigureAwait(false);

            // Some tools mark a folder with an empty file of the same name.
            if (wildcard < 0 && named is not { Length: > 0 })
            {
                files = await FolderAsync(store, key, cancellationToken).ConfigureAwait(false);
            }

            if (files.Count == 0)
            {
                return Pin(store, named ?? throw new StoreException($"No files found that match the pattern \"{given}\""));
            }

            inputs.Listings[path] = [.. files.Select(file => Pin(store, file))];
        }

        return allowsFolder || wildcard >= 0 || !inputs.Listings.ContainsKey(path)
            ? path
            : throw new StoreException($"{given} is a folder. Give the function a glob, such as '{path.TrimEnd('/')}/**/*.csv'.");
    }

    private static async Task<IReadOnlyList<StoredFile>> FolderAsync(FileStore store, string key, CancellationToken cancellationToken)
    {
        var files = await store.ListAsync(key is "" or [.., '/'] ? key : $"{key}/", cancellationToken).ConfigureAwait(false);
        var log = files.Select(file => store.PathOf(file.Key).Split("/_delta_log/")).FirstOrDefault(parts => parts.Length > 1);
        return log is [var table, ..]
            ? throw new StoreException(
                $"{table} is a Delta table, whose folder also holds the rows of earlier versions. Query the table by name. "
                + $"To give it one: CREATE TABLE name LOCATION '{table}'.")
            : files;
    }

    private static async Task<IReadOnlyList<StoredFile>> GlobAsync(
        FileStore store, string glob, int wildcard, CancellationToken cancellationToken)
    {
        var folder = glob[..(glob.LastIndexOf('/', wildcard) + 1)];
        var pattern = glob[folder.Length..];
        var files = pattern == "**" || pattern.Contains('/', StringComparison.Ordinal)
            ? await store.ListAsync(folder, cancellationToken).ConfigureAwait(false)
            : await store.ListFolderAsync(folder, cancellationToken).ConfigureAwait(false);
        var expression = $@"\A{GlobPart().Replace(pattern, Translate)}\z";
        try
        {
            return [.. files.Where(file => !file.IsFolder
                && Regex.IsMatch(file.Key.AsSpan(folder.Length), expression, RegexOptions.Singleline, TimeSpan.FromSeconds(5)))];
        }
        catch (Exception e) when (e is RegexParseException or RegexMatchTimeoutException)
        {
            throw new StoreException($"The glob {store.PathOf(glob)} has a reversed range or too many wildcards. Simplify it.", e);
        }
    }

    private static string Translate(Match part) => part.Value switch
    {
        "**/" => "(.*/)?",
        "**" => ".*",
        "*" => "[^/]*",
        "?" => "[^/]",
        ['[', '!', _, .., ']'] set => $"[^/{Members(set[2..^1])}]",
        ['[', .. var members, ']'] => $"(?!/)[{Members(members)}]",
        var letter => Regex.Escape(letter),
    };

    private static string Members(string set) =>
        string.Concat(set.Select((letter, i) => letter == '-' && i > 0 ? "-" : $"\\u{(int)letter:X4}"));

    [GeneratedRegex(@"(?<![^/])\*\*(/|\z)|\[!?[^/][^\]/]*\]|.", RegexOptions.Singleline)]
    private static partial Regex GlobPart();
}
