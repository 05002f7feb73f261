using System.Net.Sockets;
using Cluster.Formats;

namespace Cluster.Silo.Stores;

/// <summary>A folder, bucket or container. Every write is atomic and durable, and every read is of one version of a file.</summary>
/// <exception cref="StoreException">Thrown by any member if the request is rejected or fails.</exception>
internal sealed class FileStore(StoreSettings settings, IStoreDriver driver, Func<FileStore, CancellationToken, Task>? firstUse = null)
{
    /// <summary>The size of every part of an upload but the last.</summary>
    public const int PartBytes = 8 << 20;

    /// <summary>S3's limit, applied to all stores.</summary>
    public const int MaxParts = 10_000;

    /// <summary>HTTP's Insufficient Storage.</summary>
    public const int FullStatus = 507;

    private volatile bool _isProbed;
    private volatile bool _isUsable;

    public string Name => settings.Name;

    public bool IsReadOnly => settings.Options.ReadOnly;

    public StoreSettings Settings => settings;

    public IStoreDriver Driver => driver;

    public string FullText => $"The disk of the store {Name} is full. Enlarge it, or free space with VACUUM or DROP TABLE.";

    public string PathOf(string key) => $"store://{Name}/{key}";

    public void CheckKey(string key, bool isPrefix = false)
    {
        if (StoreKeys.Problem(key, isPrefix) is { } problem)
            throw new StoreException($"The path {PathOf(key)} is invalid: {problem}");
    }

    public void CheckChange(string key)
    {
        if (driver.ProblemOf(key) is { } problem)
            throw new StoreException($"{PathOf(key)} cannot be changed: {problem}");
    }

    /// <summary>Lists all files whose keys start with a prefix, sorted by key.</summary>
    public Task<IReadOnlyList<StoredFile>> ListAsync(string prefix, CancellationToken cancellationToken) =>
        ListAsync(prefix, recursive: true, file => !file.IsFolder, cancellationToken);

    /// <summary>Lists the files and folders directly in a folder, sorted by key.</summary>
    public Task<IReadOnlyList<StoredFile>> ListFolderAsync(string folder, CancellationToken cancellationToken) =>
        ListAsync(AsFolder(folder), recursive: false, file => file.Key != AsFolder(folder), cancellationToken);

    /// <summary>Lists the files that match a name, folder or glob, using the rules for local paths. The result may be empty.</summary>
    public async Task<IReadOnlyList<StoredFile>> MatchAsync(
        string pattern, CancellationToken cancellationToken, GlobOptions options = GlobOptions.None)
    {
        var folder = AsFolder(pattern);
        var named = folder == pattern ? null : await FindAsync(pattern, cancellationToken).ConfigureAwait(false);
        if (named is { Length: > 0 })
            return [named];

        // Some tools mark a folder with an empty file of the same name.
        var below = await ListAsync(folder, recursive: true, IsVisible, cancellationToken).ConfigureAwait(false);
        return below.Count > 0 ? below
            : named is not null ? [named]
            : await GlobAsync(pattern, options, seen: null, cancellationToken).ConfigureAwait(false);

        bool IsVisible(StoredFile file) => !file.IsFolder && !$"/{file.Key[folder.Length..]}".Contains("/.", StringComparison.Ordinal);
    }

    /// <summary>Lists the files that the wildcards of a pattern match, if it has any.</summary>
    /// <param name="pattern">The pattern.</param>
    /// <param name="options">How it is matched.</param>
    /// <param name="seen">Receives all that is listed on the way.</param>
    /// <param name="cancellationToken">Cancels the listing.</param>
    public async Task<IReadOnlyList<StoredFile>> GlobAsync(
        string pattern, GlobOptions options, Action<StoredFile>? seen, CancellationToken cancellationToken)
    {
        foreach (var glob in Glob.MeaningsOf(pattern, options).Where(glob => glob.LiteralNames < glob.Names.Length))
        {
            var folder = string.Concat(glob.Names[..glob.LiteralNames].Select(name => $"{name}/"));
            var isDeep = glob.Names.Length > glob.LiteralNames + 1;
            if (await ListAsync(folder, isDeep, IsMatch, cancellationToken).ConfigureAwait(false) is { Count: > 0 } files)
                return files;

            bool IsMatch(StoredFile file)
            {
                seen?.Invoke(file);
                return !file.IsFolder && glob.Matches(file.Key);
            }
        }

        return [];
    }

    public Task<StoredFile?> FindAsync(string key, CancellationToken cancellationToken)
    {
        CheckKey(key, isPrefix: true);
        return AsFolder(key) == key
            ? Task.FromResult<StoredFile?>(null)
            : CallAsync(key, "read", () => driver.FindAsync(key, cancellationToken), cancellationToken);
    }

    /// <summary>Opens a range of a file. The token also cancels later reads.</summary>
    /// <exception cref="StoreException">The store no longer has that version.</exception>
    public Task<Stream> OpenAsync(StoredFile file, long offset, long length, CancellationToken cancellationToken) =>
        OpenAsync(file, offset, length, readsBackups: false, cancellationToken);

    /// <summary>Opens a range. See <see cref="StoreReader.ReadsBackups"/>.</summary>
    public async Task<Stream> OpenAsync(StoredFile file, long offset, long length, bool readsBackups, CancellationToken cancellationToken)
    {
        CheckKey(file.Key);
        ArgumentOutOfRangeException.ThrowIfNegative(offset);
        length = Math.Max(0, Math.Min(length, file.Length - offset));
        var stream = new StoreReader(this, file, offset, length, cancellationToken) { ReadsBackups = readsBackups };
        await stream.RequestAllAsync().ConfigureAwait(false);
        return stream;
    }

    /// <summary>Opens a file for reading at any position. Only the ranges that are read are requested.</summary>
    public Stream OpenSeekable(StoredFile file, CancellationToken cancellationToken)
    {
        CheckKey(file.Key);
        return new StoreReader(this, file, 0, file.Length, cancellationToken);
    }

    /// <summary>Like <see cref="OpenSeekable"/>, for a file that may be a backup.</summary>
    public Stream OpenBackup(StoredFile file, CancellationToken cancellationToken)
    {
        CheckKey(file.Key);
        return new StoreReader(this, file, 0, file.Length, cancellationToken) { ReadsBackups = true };
    }

    public async Task<byte[]> ReadAsync(StoredFile file, CancellationToken cancellationToken)
    {
        using var stream = await OpenAsync(file, 0, file.Length, cancellationToken).ConfigureAwait(false);
        var content = new byte[file.Length];
        await stream.ReadExactlyAsync(content, cancellationToken).ConfigureAwait(false);
        return content;
    }

    /// <summary>
    /// Creates a file unless it exists. A file with exactly this content counts as created, because an earlier response may have been
    /// lost. Racing writers must therefore write different contents.
    /// </summary>
    public async Task<bool> TryCreateAsync(string key, ReadOnlyMemory<byte> content, CancellationToken cancellationToken) =>
        await WriteAsync(key, () => driver.PutAsync(key, content, overwrite: false, cancellationToken), cancellationToken)
            .ConfigureAwait(false)
        || (await FindAsync(key, cancellationToken).ConfigureAwait(false) is { } file && file.Length == content.Length
            && (await ReadAsync(file, cancellationToken).ConfigureAwait(false)).AsSpan().SequenceEqual(content.Span));

    public Task PutAsync(string key, ReadOnlyMemory<byte> content, CancellationToken cancellationToken) =>
        WriteAsync(key, () => driver.PutAsync(key, content, overwrite: true, cancellationToken), cancellationToken);

    /// <summary>
    /// Replaces a file's content, and returns whether the file has kept its time. That time gains a microsecond, so that the version
    /// differs even if the length does not.
    /// </summary>
    public Task<bool> OverwriteAsync(StoredFile file, ReadOnlyMemory<byte> content, CancellationToken cancellationToken) => WriteAsync(
        file.Key,
        async () => await driver.PutAsync(file.Key, content, overwrite: true, cancellationToken).ConfigureAwait(false)
            && driver.TrySetModified(file.Key, file.Modified.AddMicroseconds(1)),
        cancellationToken);

    public async Task<StoredFile> PutFileAsync(string key, string localPath, CancellationToken cancellationToken)
    {
        using var source = File.OpenRead(localPath);
        var upload = new StoreUpload(this, key, cancellationToken);
        await using (upload.ConfigureAwait(false))
        {
            await source.CopyToAsync(upload, 1 << 20, cancellationToken).ConfigureAwait(false);
            return await upload.CommitAsync().ConfigureAwait(false);
        }
    }

    /// <summary>Deletes a file if it exists.</summary>
    public Task DeleteAsync(string key, CancellationToken cancellationToken) =>
        WriteAsync(key, () => DoneAsync(driver.DeleteAsync(key, cancellationToken)), cancellationToken);

    /// <summary>Deletes the empty folders that some stores keep. Use it only on Cluster's own: a user's may carry permissions.</summary>
    public Task DeleteEmptyFoldersAsync(string folder, CancellationToken cancellationToken) => WriteAsync(
        folder.TrimEnd('/'), () => DoneAsync(driver.DeleteEmptyFoldersAsync(AsFolder(folder), cancellationToken)), cancellationToken);

    /// <summary>Begins an upload in parts, and returns its ID. Any silo can continue the upload.</summary>
    public Task<string> BeginAsync(string key, CancellationToken cancellationToken) =>
        WriteAsync(key, () => driver.BeginAsync(key, cancellationToken), cancellationToken);

    /// <summary>Sends a part, and returns its tag. Parts are numbered from 1.</summary>
    public Task<string> PutPartAsync(
        string key, string uploadId, int number, ReadOnlyMemory<byte> content, CancellationToken cancellationToken) =>
        number is >= 1 and <= MaxParts && content.Length <= PartBytes
            ? WriteAsync(key, () => driver.PutPartAsync(key, uploadId, number, content, cancellationToken), cancellationToken)
            : throw new StoreException($"{PathOf(key)} is too large: a file can have 10,000 parts of 8 MiB (78 GiB). Write several files.");

    /// <summary>Replaces the file with the uploaded parts. Idempotent.</summary>
    public async Task<StoredFile> CompleteAsync(
        string key, string uploadId, IReadOnlyList<string> tags, CancellationToken cancellationToken) =>
        await WriteAsync(key, () => driver.CompleteAsync(key, uploadId, tags, cancellationToken), cancellationToken).ConfigureAwait(false)
            ? await FindWrittenAsync(key, cancellationToken).ConfigureAwait(false)
            : throw new StoreException($"The upload of {PathOf(key)} was aborted, or another writer replaced the file. Write it again.");

    /// <summary>Discards the parts of an upload, unless it is complete.</summary>
    public Task AbortAsync(string key, string uploadId, CancellationToken cancellationToken) =>
        WriteAsync(key, () => DoneAsync(driver.AbortAsync(key, uploadId, cancellationToken)), cancellationToken);

    /// <summary>Lists the open uploads of a file. The IDs are good only for <see cref="AbortAsync"/>.</summary>
    public Task<IReadOnlyList<string>> ListUploadsAsync(string key, CancellationToken cancellationToken) =>
        WriteAsync(key, () => driver.ListUploadsAsync(key, cancellationToken), cancellationToken);

    public async Task<StoredFile> FindWrittenAsync(string key, CancellationToken cancellationToken) =>
        await FindAsync(key, cancellationToken).ConfigureAwait(false) ?? throw StoreException.Changed(PathOf(key));

    /// <summary>Throws if the store is read-only or ignores conditional requests.</summary>
    public async Task CheckWritableAsync(CancellationToken cancellationToken)
    {
        var setting = $"{StoreSettings.Section}:{Name}:{nameof(ClusterStoreOptions.ReadOnly)}";
        if (IsReadOnly)
            throw new StoreException($"The store {Name} is read-only. Write to another store, or remove {setting} on the silos.");

        try
        {
            if (!_isProbed && await CallAsync("", "written", () => ProbeAsync(cancellationToken), cancellationToken).ConfigureAwait(false))
                _isProbed = true;
        }
        catch (StoreException e) when (e.IsFull)
        {
            // Deletions must work on a full disk, and a write fails by itself.
            return;
        }

        if (!_isProbed)
        {
            throw new StoreException(
                $"The store {Name} ignores conditional requests (If-None-Match or If-Match), so writers could overwrite each other. "
                + $"Use a server that supports them, or set {setting} to true.");
        }
    }

    /// <summary>Throws if an ancestor of a key is a file. SeaweedFS would turn that file into a folder, and lose its content.</summary>
    public async Task CheckParentsAsync(string key, CancellationToken cancellationToken)
    {
        var parents = key.Index().Where(letter => letter.Item == '/').Select(slash => FindAsync(key[..slash.Index], cancellationToken));

        // An empty file may be the marker of a folder.
        if (Array.Find(await Task.WhenAll(parents).ConfigureAwait(false), parent => parent is { Length: > 0 }) is { } file)
        {
            throw new StoreException(
                $"{PathOf(key)} cannot be written, because {PathOf(file.Key)} is a file. Delete it, or choose another folder.");
        }
    }

    /// <summary>Runs a request of the driver, and turns its failure into a <see cref="StoreException"/>.</summary>
    public async Task<T> CallAsync<T>(string key, string action, Func<Task<T>> request, CancellationToken cancellationToken)
    {
        try
        {
            if (!_isUsable && firstUse is not null)
            {
                await Task.Run(() => firstUse(this, cancellationToken), cancellationToken).ConfigureAwait(false);
                _isUsable = true;
            }

            return await request().ConfigureAwait(false);
        }
        catch (Exception e) when (e is not StoreException && StatusOf(e) is { } status)
        {
            cancellationToken.ThrowIfCancellationRequested();
            if (status == FullStatus)
                throw new StoreException($"{PathOf(key)} cannot be {action}. {FullText}", e) { IsFull = true };

            var isTransient = status is 0 or 408 or 429 or >= 500;
            var cause = e is OperationCanceledException
                ? "the store did not respond in time"
                : string.Join(' ', driver.CauseOf(e).Split(['\r', '\n'], StringSplitOptions.RemoveEmptyEntries)).TrimEnd('.', ' ');
            var remedy = isTransient ? "Check that the silos can reach the store, and try again."
                : status is 401 or 403 ? $"Check the credentials in {StoreSettings.Section}:{Name} and their permissions."
                : $"Check the path and {StoreSettings.Section}:{Name}.";
            var outcome = isTransient && action == "written" ? "may or may not have been" : "cannot be";
            throw new StoreException($"{PathOf(key)} {outcome} {action}: {cause}. {remedy}", e) { IsTransient = isTransient };
        }
    }

    private int? StatusOf(Exception e) => driver.StatusOf(e)
        ?? (e is IOException or HttpRequestException or SocketException or TimeoutException or OperationCanceledException ? 0 : null);

    private static string AsFolder(string key) => key.Length == 0 || key.EndsWith('/') ? key : key + "/";

    private static async Task<bool> DoneAsync(Task request)
    {
        await request.ConfigureAwait(false);
        return true;
    }

    private async Task<T> WriteAsync<T>(string key, Func<Task<T>> request, CancellationToken cancellationToken)
    {
        CheckKey(key);
        CheckChange(key);
        await CheckWritableAsync(cancellationToken).ConfigureAwait(false);
        return await CallAsync(key, "written", request, cancellationToken).ConfigureAwait(false);
    }

    private async Task<IReadOnlyList<StoredFile>> ListAsync(
        string prefix, bool recursive, Func<StoredFile, bool> filter, CancellationToken cancellationToken)
    {
        CheckKey(prefix, isPrefix: true);
        var files = driver.ListAsync(prefix, recursive, cancellationToken)
            .Where(file => !file.Key.StartsWith($"{StoreKeys.Reserved}/", StringComparison.Ordinal) && filter(file))
            .DistinctBy(file => file.Key)
            .OrderBy(file => file.Key, StringComparer.Ordinal);
        return await CallAsync(prefix, "listed", () => Task.Run(() => files.ToListAsync(cancellationToken).AsTask()), cancellationToken)
            .ConfigureAwait(false);
    }

    /// <summary>Returns whether the store refuses both to create a file twice and to read a stale version.</summary>
    private async Task<bool> ProbeAsync(CancellationToken cancellationToken)
    {
        var key = $"{StoreKeys.Reserved}/probe-{Guid.NewGuid():N}";
        await driver.PutAsync(key, new byte[1], overwrite: false, cancellationToken).ConfigureAwait(false);
        var first = await driver.FindAsync(key, cancellationToken).ConfigureAwait(false);
        var createdTwice = await driver.PutAsync(key, new byte[2], overwrite: false, cancellationToken).ConfigureAwait(false);
        await driver.PutAsync(key, new byte[3], overwrite: true, cancellationToken).ConfigureAwait(false);
        using var stale = first is null ? Stream.Null : await driver.OpenAsync(first, 0, 1, cancellationToken).ConfigureAwait(false);
        await driver.DeleteAsync(key, cancellationToken).ConfigureAwait(false);
        return !createdTwice && stale is null;
    }
}
