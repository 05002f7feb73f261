using System.Buffers;
using Cluster.Client;
using Cluster.Shared;
using Cluster.Storage;

namespace Cluster.Files;

/// <summary>
/// Lists, uploads, downloads and deletes the files in the cluster's stores.
/// <code>
/// await cluster.Files.PutAsync("sales.csv", "store://main/raw/sales.csv");
/// </code>
/// Files travel through a silo in pieces of 8 MiB, so the client needs no credentials for the store. If the silo dies, another one
/// continues. Every method throws <see cref="FileStoreException"/> if the path is not valid or the store fails. The files of a
/// table can only be read.
/// </summary>
public sealed class ClusterFiles
{
    /// <summary>The size of the largest file that can be uploaded: 10,000 pieces, or 78 GiB.</summary>
    public const long MaxFileBytes = 10_000L * IFilesGrain.PieceBytes;

    private readonly FileCalls _calls;
    private readonly string? _ifMatch;

    internal ClusterFiles(IGrainFactory grains) => _calls = new FileCalls(grains);

    private ClusterFiles(FileCalls calls, string? ifMatch) => (_calls, _ifMatch) = (calls, ifMatch);

    /// <summary>
    /// Returns a handle that writes or deletes a file only in the state that you saw, and otherwise throws
    /// <see cref="StateChangedException"/>. Stores can check this atomically only for a new file below 8 MiB. Other checks come just
    /// before the change, and miss a write in that instant.
    /// </summary>
    /// <param name="eTag">The <see cref="FileEntry.ETag"/> that you saw, <c>none</c> if there was none, or null for any state.</param>
    public ClusterFiles IfMatch(string? eTag) => new(_calls, eTag);

    /// <summary>Lists the stores, sorted by name.</summary>
    public async Task<IReadOnlyList<StoreInfo>> ListStoresAsync(CancellationToken cancellationToken = default) =>
        await _calls.CallAsync(grain => grain.ListStoresAsync(cancellationToken), cancellationToken).ConfigureAwait(false);

    /// <summary>
    /// Lists a file, the contents of a folder, or the files that match a glob, sorted by path. The list is empty if nothing matches. More
    /// than 200,000 entries are refused.
    /// </summary>
    /// <param name="path">A path such as <c>store://main/raw/</c> or <c>store://main/raw/*.csv</c>.</param>
    /// <param name="recursive">Whether to list the files in all subfolders of a folder, instead of the subfolders themselves.</param>
    /// <param name="cancellationToken">Cancels the call.</param>
    public async Task<IReadOnlyList<FileEntry>> ListAsync(
        string path, bool recursive = false, CancellationToken cancellationToken = default)
    {
        Validate(path);
        return await _calls.CallAsync(grain => grain.ListAsync(path, recursive, cancellationToken), cancellationToken)
            .ConfigureAwait(false);
    }

    /// <summary>Returns the file or folder with exactly this path, or null. A folder exists while it contains something.</summary>
    public Task<FileEntry?> FindAsync(string path, CancellationToken cancellationToken = default)
    {
        Validate(path);
        return _calls.CallAsync(grain => grain.FindAsync(path, cancellationToken), cancellationToken);
    }

    /// <summary>Uploads a local file, replacing any file at the path. Readers see the old file or the whole new one.</summary>
    /// <param name="localFile">The file on this machine.</param>
    /// <param name="path">The path of the new file, such as <c>store://main/raw/sales.csv</c>.</param>
    /// <param name="progress">Receives the number of bytes sent so far.</param>
    /// <param name="cancellationToken">Cancels the upload. If all bytes were already sent, the file may still be written.</param>
    /// <exception cref="AccessDeniedException">No access rule allows this program to write the path.</exception>
    /// <exception cref="OutcomeUnknownException">The last step got no response. The file is the old one or the new one.</exception>
    public async Task<FileEntry> PutAsync(
        string localFile, string path, IProgress<long>? progress = null, CancellationToken cancellationToken = default)
    {
        AmbientTransaction.ThrowIfInside(nameof(ClusterFiles));
        Validate(path);
        using var content = File.OpenRead(localFile);
        return await PutAsync(content, path, progress, cancellationToken).ConfigureAwait(false);
    }

    /// <summary>Uploads the rest of a stream, replacing any file at the path. The stream need not be seekable, and stays open.</summary>
    /// <inheritdoc cref="PutAsync(string, string, IProgress{long}, CancellationToken)"/>
    public async Task<FileEntry> PutAsync(
        Stream content, string path, IProgress<long>? progress = null, CancellationToken cancellationToken = default)
    {
        AmbientTransaction.ThrowIfInside(nameof(ClusterFiles));
        ArgumentNullException.ThrowIfNull(content);
        Validate(path);
        CheckSize(path, content.CanSeek ? content.Length - content.Position : 0);
        var piece = await ReadPieceAsync(content, cancellationToken).ConfigureAwait(false);
        if (piece.Length < IFilesGrain.PieceBytes)
        {
            await ThrowIfChangedAsync(path, cancellationToken).ConfigureAwait(false);
            var isNew = _ifMatch == ETags.Absent;
            var file = await BulkTransfers.RunAsync(
                piece.Length,
                () => _calls.CommitAsync(
                    path, isRepeatable: false, grain => grain.PutAsync(path, piece, isNew, cancellationToken), cancellationToken),
                cancellationToken).ConfigureAwait(false);
            progress?.Report(piece.Length);
            return file;
        }

        // This call is not cancelable, because aborting the upload requires the ID that it returns.
        var upload = await _calls.CallAsync(grain => grain.BeginAsync(path, CancellationToken.None), CancellationToken.None)
            .ConfigureAwait(false);
        try
        {
            var tags = new List<string>();
            for (long sent = 0; piece.Length > 0; piece = await ReadPieceAsync(content, cancellationToken).ConfigureAwait(false))
            {
                sent += piece.Length;
                CheckSize(path, sent);
                tags.Add(await BulkTransfers.RunAsync(
                    piece.Length,
                    () => _calls.CallAsync(
                        grain => grain.PutPartAsync(path, upload, tags.Count + 1, piece, cancellationToken), cancellationToken),
                    cancellationToken).ConfigureAwait(false));
                progress?.Report(sent);

                // Only the last part may be short, even if the source has grown since.
                if (piece.Length < IFilesGrain.PieceBytes)
                    break;
            }

            await ThrowIfChangedAsync(path, cancellationToken).ConfigureAwait(false);
            return await _calls.CommitAsync(
                path, isRepeatable: true, grain => grain.CompleteAsync(path, upload, [.. tags], cancellationToken), cancellationToken)
                .ConfigureAwait(false);
        }
        catch
        {
            // The caller needs the first failure. Parts that remain take space, but no reader sees them.
            await _calls.Grain.AbortAsync(path, upload, CancellationToken.None).ConfigureAwait(ConfigureAwaitOptions.SuppressThrowing);
            throw;
        }
    }

    /// <summary>Downloads a file, replacing the local file. If the download fails, the local file stays as it was.</summary>
    /// <param name="path">The file in the store.</param>
    /// <param name="localFile">The file on this machine. Missing folders are created.</param>
    /// <param name="progress">Receives the number of bytes received so far.</param>
    /// <param name="cancellationToken">Cancels the download.</param>
    /// <exception cref="FileStoreException">The file does not exist, or it changed during the download.</exception>
    public async Task<FileEntry> GetAsync(
        string path, string localFile, IProgress<long>? progress = null, CancellationToken cancellationToken = default)
    {
        ArgumentException.ThrowIfNullOrEmpty(localFile);
        var target = Path.GetFullPath(localFile);

        // The rename below would replace a device such as /dev/null.
        if (Directory.Exists(target) || Path.EndsInDirectorySeparator(target) || Path.GetDirectoryName(target) is "/dev" or "/dev/fd")
            throw new ArgumentException($"'{localFile}' is a folder or a device. Name a file to download to.", nameof(localFile));

        var file = await RequireAsync(path, cancellationToken).ConfigureAwait(false);
        var partial = Path.Combine(Directory.CreateDirectory(Path.GetDirectoryName(target)!).FullName, $".{Guid.NewGuid():N}.partial");
        try
        {
            var isBackup = false;
            using (var output = Disk.CreateDraft(partial, target))
            {
                while (output.Position < file.Length)
                {
                    var piece = await _calls.ReadAsync(file, output.Position, cancellationToken).ConfigureAwait(false);
                    if (output.Position == 0 && BackupMarks.Match(file.Path, piece))
                    {
                        isBackup = true;
                        Disk.MakePrivate(partial);
                    }

                    await output.WriteAsync(piece, cancellationToken).ConfigureAwait(false);
                    progress?.Report(output.Position);
                }

                Disk.Flush(output);
            }

            if (!isBackup)
                Disk.CopyAccess(target, partial);

            Disk.Replace(partial, target);
            return file;
        }
        finally
        {
            Disk.Delete(partial);
        }
    }

    /// <summary>
    /// Opens a file as a seekable stream. If the file changes, a read throws <see cref="FileStoreException"/> instead of mixing versions.
    /// </summary>
    /// <exception cref="FileStoreException">The file does not exist.</exception>
    public async Task<Stream> OpenAsync(string path, CancellationToken cancellationToken = default) =>
        new DownloadStream(_calls, await RequireAsync(path, cancellationToken).ConfigureAwait(false));

    /// <summary>Deletes the file with exactly this path, and returns whether it existed. A folder is refused.</summary>
    /// <exception cref="AccessDeniedException">No access rule allows this program to write the path.</exception>
    /// <exception cref="OutcomeUnknownException">The call got no response. The file may have been deleted.</exception>
    public async Task<bool> DeleteAsync(string path, CancellationToken cancellationToken = default)
    {
        AmbientTransaction.ThrowIfInside(nameof(ClusterFiles));
        Validate(path);
        await ThrowIfChangedAsync(path, cancellationToken).ConfigureAwait(false);
        return await _calls.CommitAsync(path, isRepeatable: false, grain => grain.DeleteAsync(path, cancellationToken), cancellationToken)
            .ConfigureAwait(false);
    }

    private async Task ThrowIfChangedAsync(string path, CancellationToken cancellationToken)
    {
        if (_ifMatch is not null)
            ETags.Check(_ifMatch, (await FindAsync(path, cancellationToken).ConfigureAwait(false))?.ETag, $"file {path}");
    }

    private static void Validate(string path)
    {
        ArgumentNullException.ThrowIfNull(path);
        if (!StorePaths.IsStorePath(path))
            throw new FileStoreException(FileStoreError.Refused, $"'{path}' is not in a store. Use a path such as store://main/sales.csv.");
    }

    private static void CheckSize(string path, long bytes)
    {
        if (bytes > MaxFileBytes)
        {
            throw new FileStoreException(
                FileStoreError.Refused, $"'{path}' would be larger than {MaxFileBytes:N0} bytes. Split it into several files.");
        }
    }

    private static async Task<byte[]> ReadPieceAsync(Stream content, CancellationToken cancellationToken)
    {
        var buffer = ArrayPool<byte>.Shared.Rent(IFilesGrain.PieceBytes);
        var room = buffer.AsMemory(0, IFilesGrain.PieceBytes);
        var length = await content.ReadAtLeastAsync(room, room.Length, throwOnEndOfStream: false, cancellationToken).ConfigureAwait(false);

        // A copy, because an abandoned call may still be reading its piece.
        var piece = buffer[..length];
        ArrayPool<byte>.Shared.Return(buffer);
        return piece;
    }

    private async Task<FileEntry> RequireAsync(string path, CancellationToken cancellationToken) =>
        await FindAsync(path, cancellationToken).ConfigureAwait(false) switch
        {
            null => throw new FileStoreException(FileStoreError.NotFound, $"'{path}' does not exist."),
            { IsFolder: true } => throw new FileStoreException(FileStoreError.Refused, $"'{path}' is a folder. Name a file in it."),
            var file => file,
        };
}
