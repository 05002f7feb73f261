using Cluster.Shared;
using Cluster.Silo.Files;
using Cluster.Silo.Security;
using Cluster.Silo.Stores;
using Cluster.Silo.Tables;
using Cluster.Sql;
using Cluster.Sql.Protocol;

namespace Cluster.Silo.Sql.Statements;

/// <summary>Writes a query's result to one file: for <c>COPY ... TO</c>, and as <see cref="ExportedRows"/>.</summary>
internal sealed class FileStatements(
    QueryRunner queries, FileStores stores, FileGuard guard, TargetGuard targets, WriteRules rules, ILocalSiloDetails silo,
    ExportSources sources)
{
    public async Task<SqlStatementResult> CopyAsync(CopyRows copy, StatementAttempt attempt, CancellationToken cancellationToken)
    {
        var (rows, place) = copy.Path.Contains("://", StringComparison.Ordinal)
            ? await CopyToStoreAsync(copy, attempt, cancellationToken).ConfigureAwait(false)
            : await CopyToDiskAsync(copy, attempt, cancellationToken).ConfigureAwait(false);
        return new SqlStatementResult { Rows = rows, Message = $"Wrote {StatementRunner.Count(rows, "row")} to {place}." };
    }

    /// <summary>Each attempt has its own file, so it needs no permit.</summary>
    public async Task<SqlStatementResult> ExportAsync(StatementAttempt attempt, CancellationToken cancellationToken)
    {
        var query = StatementParser.ParseQuery(attempt.Order.Question);
        var (store, key) = stores.Resolve(ExportedRows.PathOf(attempt.Id));
        await store.CheckWritableAsync(cancellationToken).ConfigureAwait(false);
        using var staging = new StagingFolder();
        var isRepeatable = attempt.Order.Purpose == StatementPurpose.ExportRepeatably;
        var output = new QueryOutput { Format = QueryOutput.Parquet, IsRepeatable = isRepeatable };
        var file = await StageAsync(staging, query, output, attempt, cancellationToken).ConfigureAwait(false);
        await sources.NoteAsync(attempt.Id, query.Text, cancellationToken).ConfigureAwait(false);
        await store.PutFileAsync(key, staging.PathOf(file), cancellationToken).ConfigureAwait(false);
        return new SqlStatementResult { Rows = file.Rows };
    }

    public Task DeleteExportAsync(Guid attempt, CancellationToken cancellationToken)
    {
        var (store, folder) = stores.Resolve(ExportedRows.FolderOf(attempt));
        return TemporaryFiles.DeleteAsync(store, folder, DateTimeOffset.MaxValue, cancellationToken);
    }

    private async Task<(long Rows, string Place)> CopyToStoreAsync(CopyRows copy, StatementAttempt attempt, CancellationToken stop)
    {
        var (store, key) = stores.Resolve(copy.Path);
        store.CheckKey(key);
        rules.Check(attempt.Program, store.Name, key);
        await targets.CheckWriteAsync(store, key, stop).ConfigureAwait(false);
        var upload = new StoreUpload(store, key, stop);
        await using (upload.ConfigureAwait(false))
        {
            var rows = await WriteAsync(copy, attempt, upload, stop).ConfigureAwait(false);
            await upload.PrepareAsync().ConfigureAwait(false);

            // Not idempotent: a file does not record its writer, and the query may read the file that it replaces.
            await attempt.WaitForPermitAsync(isIdempotent: false, stop).ConfigureAwait(false);
            await upload.CommitAsync().ConfigureAwait(false);
            return (rows, store.PathOf(key));
        }
    }

    private async Task<(long Rows, string Place)> CopyToDiskAsync(CopyRows copy, StatementAttempt attempt, CancellationToken stop)
    {
        rules.CheckLocal(attempt.Program);
        var path = Path.Combine(copy.Query.Folder, copy.Path);
        guard.CheckWrite(path);
        if (!Path.IsPathFullyQualified(path) || Directory.Exists(path) || !Directory.Exists(Path.GetDirectoryName(path)))
        {
            throw new SqlFailedException(
                $"{path} is not a file in a folder that exists on {silo.Name}. Create the folder, or write to a store: store://main/...");
        }

        path = Path.GetFullPath(path);
        var folder = Path.GetDirectoryName(path)!;
        var temporary = Path.Combine(folder, $".{attempt.Id:N}.tmp");
        try
        {
            long rows;
            using (var file = Disk.CreateDraft(temporary, path))
            {
                rows = await WriteAsync(copy, attempt, file, stop).ConfigureAwait(false);
                await file.FlushAsync(stop).ConfigureAwait(false);
                Disk.Flush(file.SafeFileHandle);
            }

            await attempt.WaitForPermitAsync(isIdempotent: false, stop).ConfigureAwait(false);
            Disk.ReplaceContent(temporary, path);
            Disk.FlushFolder(folder);
            return (rows, $"{path} on {silo.Name}");
        }
        finally
        {
            Disk.Delete(temporary);
        }
    }

    private async Task<long> WriteAsync(CopyRows copy, StatementAttempt attempt, Stream target, CancellationToken stop)
    {
        using var staging = new StagingFolder();
        var file = await StageAsync(staging, copy.Query, copy.Output, attempt, stop).ConfigureAwait(false);
        using var source = File.OpenRead(staging.PathOf(file));
        await source.CopyToAsync(target, stop).ConfigureAwait(false);
        return file.Rows;
    }

    private async Task<WrittenFile> StageAsync(
        StagingFolder staging, SqlQuestion query, QueryOutput output, StatementAttempt attempt, CancellationToken stop)
    {
        var shared = new SharedFileWrite(output, staging);
        var rows = await staging.WriteAsync(asked => queries.RunAsync(asked, shared, null, stop), query, output, attempt)
            .ConfigureAwait(false);
        return rows.Files[0];
    }
}
