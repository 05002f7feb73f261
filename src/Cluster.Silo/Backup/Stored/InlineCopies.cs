using Cluster.Backup;
using Cluster.Silo.Stores;
using Cluster.Silo.Tables;
using static Cluster.Silo.Backup.BackupContent;

namespace Cluster.Silo.Backup;

/// <summary>Where a backup keeps the files of its tables.</summary>
internal interface ITableCopies
{
    /// <summary>Checks the copies of a table.</summary>
    Task<BackupTable> CheckAsync(string name, IEnumerable<TableCopy> files, CancellationToken cancellationToken);

    /// <summary>Writes a table's files below a location. Returns why it cannot be restored, and then leaves no files; or null.</summary>
    Task<string?> RestoreAsync(IEnumerable<TableCopy> files, DeltaLog to, CancellationToken cancellationToken);
}

/// <summary>
/// The files of tables inside a backup file, between its records and its summary, where its checksum covers them. Each has a byte that
/// says whether it still existed, and then its content or as many zeros.
/// </summary>
internal sealed class InlineCopies : ITableCopies
{
    private readonly Dictionary<TableCopy, long> _offsets = [];
    private readonly Func<Stream> _open;

    /// <param name="files">All files, in the order of their records.</param>
    /// <param name="end">The offset of the summary.</param>
    /// <param name="open">Opens the backup.</param>
    public InlineCopies(IEnumerable<TableCopy> files, long end, Func<Stream> open)
    {
        _open = open;
        foreach (var file in files.Reverse())
            _offsets[file] = end -= 1 + file.Length;
    }

    /// <exception cref="ClusterException">A table cannot be read.</exception>
    public static async Task WriteAsync(BackupWriter to, IEnumerable<TableCopy> files, TableCut cut, CancellationToken cancellationToken)
    {
        if (cut.Damage.FirstOrDefault() is ({ } location, var damage))
        {
            throw new ClusterException(
                $"The table at {location} cannot be read. {damage} No backup was written. Restore or drop that table, "
                + "back up to a store, which saves the other tables, or pass --without tables.");
        }

        var buffer = new byte[1 << 20];
        foreach (var file in files)
        {
            await using var content = await cut.OpenOriginalAsync(file, cancellationToken);
            if (content is null && file.IsNeeded)
                throw StoreException.Changed($"{file.Location}/{file.Path}");

            await to.AppendAsync(new[] { Convert.ToByte(content is not null) });
            for (var left = file.Length; left > 0; left -= buffer.Length)
            {
                var part = buffer.AsMemory(0, (int)Math.Min(left, buffer.Length));
                if (content is null)
                    part.Span.Clear();
                else
                    await content.ReadExactlyAsync(part, cancellationToken);
                await to.AppendAsync(part);
            }
        }
    }

    public Task<BackupTable> CheckAsync(string name, IEnumerable<TableCopy> files, CancellationToken cancellationToken) =>
        Task.FromResult(new BackupTable(name, files.Sum(file => file.Length), null, null));

    public async Task<string?> RestoreAsync(IEnumerable<TableCopy> files, DeltaLog to, CancellationToken cancellationToken)
    {
        await TableCopies.ForEachAsync(files, async (file, token) =>
        {
            await using var backup = _open();
            backup.Position = _offsets[file];
            if (backup.ReadByte() == 0)
                return;

            await using var upload = new StoreUpload(to.Store, to.Root + file.Path, token);
            await BackupFile.CopyAsync(backup, upload, file.Length, token);
            await upload.CommitAsync();
        }, cancellationToken);
        return null;
    }
}
