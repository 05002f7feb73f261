using System.Text.RegularExpressions;
using Cluster.Formats;
using Cluster.Silo.Files;
using Cluster.Silo.Stores;
using Cluster.Sql.Protocol;

namespace Cluster.Silo.Sql.Inputs;

/// <summary>Lists a query's store paths as DuckDB lists local ones. The worker applies the file rules afterwards.</summary>
internal sealed partial class StoreListing(FileStores stores, QueryInputs inputs)
{
    private static readonly TimeSpan MatchTimeout = TimeSpan.FromSeconds(5);

    private bool _hasSeenLog;

    /// <inheritdoc cref="QueryInputs.Pin"/>
    public string Pin(FileStore store, StoredFile file) =>
        inputs.Pin(store.PathOf(file.Key), new PinnedFile(file.Length, file.Modified, file.Version));

    /// <summary>Adds the files of a file, folder or glob to the inputs, and returns the name by which the worker knows it.</summary>
    /// <exception cref="StoreException">The path has no files, cannot be listed, or has the rows of a Delta table.</exception>
    public async Task<string> AddAsync(string given, string? function, CancellationToken cancellationToken)
    {
        var (store, key) = stores.Resolve(given);
        var path = QueryInputs.PlainName(store.PathOf(key));
        var wildcard = key.AsSpan().IndexOfAny("*?[");
        if (!inputs.Listings.ContainsKey(path) && (wildcard >= 0 || !inputs.Files.ContainsKey(path)))
        {
            var files = wildcard < 0 ? [] : await GlobAsync(store, key, wildcard, cancellationToken).ConfigureAwait(false);
            var named = files.Count > 0 ? null : await store.FindAsync(key, cancellationToken).ConfigureAwait(false);

            // Some tools mark a folder with an empty file of the same name.
            if (wildcard < 0 && named is not { Length: > 0 })
                files = await ListBelowAsync(store, key is "" or [.., '/'] ? key : $"{key}/", cancellationToken).ConfigureAwait(false);

            if (files.Count == 0)
                return Pin(store, named ?? throw new StoreException($"No files found that match the pattern \"{given}\""));

            inputs.Listings[path] = [.. files.Select(file => Pin(store, file))];
        }

        // Functions such as parquet_metadata describe files, whichever version they belong to.
        if (function?.ToUpperInvariant() is null or "READ_PARQUET" or "PARQUET_SCAN" && inputs.Listings.TryGetValue(path, out var listed))
        {
            var keys = listed.Select(link => inputs.PathOf(link)[(path.Length - key.Length)..]);

            // Without a log below the listed folder, checking one file is enough. That saves a request for each partition.
            keys = _hasSeenLog ? keys : keys.Where(file => DeltaFolders.Candidates([file]).Any()).Take(1);
            await StoredDeltaFolders.RefuseAsync(store, key, keys, cancellationToken).ConfigureAwait(false);
        }

        return function is null || wildcard >= 0 || !inputs.Listings.ContainsKey(path)
            ? path
            : throw new StoreException($"{given} is a folder. Give the function a glob, such as '{given.TrimEnd('/')}/**/*.csv'.");
    }

    private async Task<IReadOnlyList<StoredFile>> ListBelowAsync(FileStore store, string folder, CancellationToken cancellationToken)
    {
        var files = await store.ListAsync(folder, cancellationToken).ConfigureAwait(false);
        _hasSeenLog |= files.Any(file => file.Key.Contains(DeltaFolders.Log, StringComparison.Ordinal));
        return files;
    }

    private async Task<IReadOnlyList<StoredFile>> GlobAsync(
        FileStore store, string glob, int wildcard, CancellationToken cancellationToken)
    {
        var folder = glob[..(glob.LastIndexOf('/', wildcard) + 1)];
        var pattern = glob[folder.Length..];
        var files = pattern == "**" || pattern.Contains('/', StringComparison.Ordinal)
            ? await ListBelowAsync(store, folder, cancellationToken).ConfigureAwait(false)
            : await store.ListFolderAsync(folder, cancellationToken).ConfigureAwait(false);
        var expression = $@"\A{GlobPart().Replace(glob, Translate)}\z";
        try
        {
            return [.. files.Where(file => !file.IsFolder && Regex.IsMatch(file.Key, expression, RegexOptions.Singleline, MatchTimeout))];
        }
        catch (RegexMatchTimeoutException e)
        {
            throw new StoreException($"The glob {store.PathOf(glob)} has too many wildcards. Simplify it.", e);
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

    /// <summary>A reversed range, as in <c>[2026-01]</c>, matches nothing. No key contains NUL.</summary>
    private static string Members(string set) => SetMember().Replace(set, range =>
        range.Value[0] > range.Value[^1] ? "\0" : $"\\u{(int)range.Value[0]:X4}-\\u{(int)range.Value[^1]:X4}");

    [GeneratedRegex(".(-.)?")]
    private static partial Regex SetMember();

    [GeneratedRegex(@"(?<![^/])\*\*(/|\z)|\[!?[^/][^\]/]*\]|.", RegexOptions.Singleline)]
    private static partial Regex GlobPart();
}
