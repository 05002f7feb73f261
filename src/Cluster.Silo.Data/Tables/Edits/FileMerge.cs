using Cluster.Shared;

namespace Cluster.Silo.Tables;

/// <summary>Files of a version, and the uploaded files that have the same rows.</summary>
internal sealed record FileMerge(TableSnapshot Read, IReadOnlyList<TableFile> Old, IReadOnlyList<TableFile> New)
{
    /// <summary>
    /// Returns the files that replace the old ones in a later version, or null if there are none. Rows that were deleted meanwhile get a
    /// deletion vector: a stream marks rows of every file each second, so a merge that began again would never end.
    /// </summary>
    public async Task<IReadOnlyList<TableFile>?> TryAdaptAsync(TableSnapshot newest, CancellationToken cancellationToken)
    {
        // A staged version would bring the old files back, after a vacuum may have deleted them.
        if (newest.State.HasStagedFiles && Old.Any(file => file.Deleted is not null))
            return null;

        if (Old.All(newest.Has))
            return New;

        var hasKnownPositions = Read.State.WritesVectors && New.Count == 1 && Old.All(file => file.Rows is not null);
        if (!hasKnownPositions || !Old.All(file => newest.State.Files.ContainsKey(file.Path)))
            return null;

        var (deleted, first) = (new DeletedRows(), 0L);
        foreach (var file in Old)
        {
            if (!newest.Has(file) && !await TryCarryOverAsync(file, first))
                return null;

            first += file.LiveRows!.Value;
        }

        return deleted.Count == 0 ? New : await DeletionVector.WriteAsync(Read.Log, [(New[0], deleted)], cancellationToken);

        // Fails if a deleted row has come back, as by another engine's RESTORE.
        async Task<bool> TryCarryOverAsync(TableFile file, long firstRow)
        {
            var before = await Read.ReadDeletedAsync(file, cancellationToken);
            var now = await newest.ReadDeletedAsync(newest.FileOf(file.Path, newest.State.Files[file.Path].Add), cancellationToken);
            var dropped = 0L;
            foreach (var row in now.InOrder())
            {
                if (before.Contains(row))
                    dropped++;
                else
                    deleted.Add(firstRow + row - dropped);
            }

            return dropped == before.Count;
        }
    }
}
