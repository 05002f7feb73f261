using System.Text;
using System.Text.RegularExpressions;
using Cluster.Silo.Stores;
using Cluster.Silo.Tables;
using Cluster.Sql;

namespace Cluster.Silo.Sql.Statements;

/// <summary>Notes beside each export which tables it may have rows of, so that an erasure can delete it.</summary>
internal sealed class ExportSources(TableCatalog catalog, FileStores stores, TimeProvider time)
{
    private const string FileName = "sources";

    /// <summary>Counts every table that the query or one of its views names, even in a comment.</summary>
    public async Task NoteAsync(Guid attempt, string query, CancellationToken cancellationToken)
    {
        var (unnamed, texts, locations) = ((await catalog.ListAsync(cancellationToken)).ToList(), new Queue<string>([query]), "");
        while (texts.TryDequeue(out var text))
        {
            foreach (var entry in unnamed.FindAll(entry => Names(text, entry)))
            {
                unnamed.Remove(entry);
                texts.Enqueue(entry.ViewSql ?? "");
                locations += entry.Location is null ? "" : $"{entry.Location}\n";
            }
        }

        var (store, folder) = stores.Resolve(ExportedRows.FolderOf(attempt));
        if (locations.Length > 0)
            await store.PutAsync(folder + FileName, Encoding.UTF8.GetBytes(locations), cancellationToken);
    }

    /// <summary>Deletes the exports of a table that are older than a retention, and returns their number.</summary>
    public async Task<int> EraseAsync(string location, TimeSpan retention, CancellationToken cancellationToken)
    {
        if (!stores.All.Any(store => store is { Name: FileStores.Main, IsReadOnly: false }))
            return 0;

        var ((store, prefix), erased) = (stores.Resolve(ExportedRows.Prefix), 0);
        var notes = (await store.ListAsync(prefix, cancellationToken)).Where(file => Path.GetFileName(file.Key) == FileName);
        foreach (var note in notes.Where(note => retention == TimeSpan.Zero || note.Modified <= time.GetUtcNow() - retention))
        {
            if (!await HasAsync(store, note, location, cancellationToken))
                continue;

            await store.DeleteAsync(note.Key[..^FileName.Length] + ExportedRows.FileName, cancellationToken);
            await store.DeleteAsync(note.Key, cancellationToken);
            erased++;
        }

        return erased;
    }

    private static async Task<bool> HasAsync(FileStore store, StoredFile note, string location, CancellationToken cancellationToken)
    {
        try
        {
            return Encoding.UTF8.GetString(await store.ReadAsync(note, cancellationToken)).Split('\n').Contains(location);
        }
        catch (StoreException e) when (e.IsChanged)
        {
            // Its client has deleted the export.
            return false;
        }
    }

    private static bool Names(string sql, CatalogEntry entry) =>
        Regex.IsMatch(sql, $@"(?<!\w){Regex.Escape(entry.Name)}(?!\w)", RegexOptions.IgnoreCase | RegexOptions.CultureInvariant)
        || (entry.Location is { } location && sql.Contains(location, StringComparison.Ordinal));
}
