using System.Collections.Concurrent;
using System.Text.Json;
using Cluster.Formats;
using Cluster.Silo.Files;
using Cluster.Silo.Stores;
using Cluster.Silo.Streams.Inputs.Files;
using Cluster.Streams;

namespace Cluster.Silo.Streams.Inputs.Stored;

/// <summary>The files that a store path matches. A stored file appears whole and is never renamed, so its path names its part.</summary>
internal sealed class StoredFileSource<T>(
    string path, string? encoding, LineFormat<T> format, FileStores stores, int maxLineBytes, TimeProvider time)
    : IStreamSource<T>, IFileSource
{
    /// <summary>How long a replaced file may go unnoticed. Stores charge for each listing.</summary>
    private static readonly TimeSpan ListingLifetime = TimeSpan.FromSeconds(5);

    private readonly (FileStore Store, string Key) _place = stores.Resolve(path);
    private Task<Dictionary<string, string>>? _versions;
    private long _listedAt;

    // The record parser would take a cancellation for a bad record. Requests end by their timeouts.
    public StoreInputs Inputs { get; } = new(stores, CancellationToken.None);

    public DateTimeOffset StreamStartedAt { get; set; }

    public GlobOptions Globbing { get; set; }

    public LineFormat<T> Format => format;

    public int MaxLineBytes => maxLineBytes;

    /// <summary>The bad event at which each part waits. The stream keeps reopening such a part, which must not download it again.</summary>
    public ConcurrentDictionary<string, BadPlace> Held { get; } = [];

    public async ValueTask<IReadOnlyList<string>> FindPartsAsync(CancellationToken cancellationToken) =>
        [.. (await (_versions = ListAsync(cancellationToken))).Keys];

    public async ValueTask<bool> IsMissingAsync(CancellationToken cancellationToken) =>
        await _place.Store.MatchAsync(_place.Key, cancellationToken, Globbing) is [];

    public ValueTask<IStreamReader<T>> OpenAsync(string part, string? position, CancellationToken cancellationToken) =>
        new(new StoredFileReader<T>(this, part, position is null ? new() : JsonSerializer.Deserialize<StoredPosition>(position)!));

    /// <summary>The version that a file had in a recent listing, or null. All parts share that listing, and its failure.</summary>
    public async ValueTask<string?> RecentVersionAsync(string part, CancellationToken cancellationToken)
    {
        if (_versions is null || time.GetElapsedTime(_listedAt) >= ListingLifetime)
            _versions = ListAsync(cancellationToken);

        return (await _versions).GetValueOrDefault(part);
    }

    /// <exception cref="InputException">The file cannot be read.</exception>
    public InputFile Inspect(InputFile file) => file.Inspect(encoding, format.Workbooks);

    private async Task<Dictionary<string, string>> ListAsync(CancellationToken cancellationToken)
    {
        try
        {
            var (store, key) = _place;
            var files = (await store.MatchAsync(key, cancellationToken, Globbing))
                .Where(file => file.Length > 0 && (!format.IsTable || DataFiles.IsData(key, file.Key))).ToList();
            await StoredDeltaFolders.RefuseAsync(store, key, files.Select(file => file.Key), cancellationToken);
            return files.ToDictionary(file => store.PathOf(file.Key), file => file.Version);
        }
        finally
        {
            _listedAt = time.GetTimestamp();
        }
    }
}

/// <summary>A bad event, with the positions before and after it.</summary>
internal sealed record BadPlace(StoredPosition Before, DeadLetter Event, StoredPosition After);
