namespace Cluster.Sql;

/// <summary>A query's result as one Parquet file in the main store. Disposing deletes it; otherwise the silos do, after a day.</summary>
internal sealed class ExportedRows(ISqlStatementGrain grain, Guid attempt, SqlStatementResult result) : IAsyncDisposable
{
    public const string Prefix = "store://main/.tmp/query-";
    public const string FileName = "rows.parquet";

    public string Path { get; } = PathOf(attempt);

    public long Count => result.Rows.GetValueOrDefault();

    public IReadOnlyList<string> Warnings => result.Warnings;

    public static string FolderOf(Guid attempt) => $"{Prefix}{attempt:N}/";

    public static string PathOf(Guid attempt) => FolderOf(attempt) + FileName;

    // A file that cannot be deleted now is swept later, and must not fail the work that has read it.
    public async ValueTask DisposeAsync() =>
        await grain.DeleteExportAsync(attempt, CancellationToken.None).ConfigureAwait(ConfigureAwaitOptions.SuppressThrowing);
}
