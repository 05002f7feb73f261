using System.Text.Json;
using Cluster.Formats;
using Cluster.Silo.Sql.Parts;
using Cluster.Silo.Sql.Workers;
using Cluster.Silo.Stores;
using Cluster.Silo.Tables;
using Cluster.Sql.Protocol;

namespace Cluster.Silo.Sql.Statements;

/// <summary>The write request for one part of a statement.</summary>
/// <param name="Types">The columns that the whole query has, see <see cref="WorkerRequest.Types"/>.</param>
/// <param name="Output">How the rows are written, see <see cref="WorkerRequest.Output"/>. The part chooses the folder.</param>
/// <param name="Table">Where the part uploads its files; null for a piece of a single file.</param>
/// <param name="RewritesFiles">Whether the part rewrites files. Its query is then SQL text, and its report is always sent inline.</param>
[GenerateSerializer, Immutable, Alias("Cluster.Sql.PartWrite")]
internal sealed record PartWrite(string[] Types, string Output, TableDestination? Table, bool RewritesFiles = false)
{
    /// <summary>Writes the rows. Returns a <see cref="PartReport"/>, followed by the piece if the output is a single file.</summary>
    /// <param name="ask">Adapts the part's request, and gives it to a worker.</param>
    /// <param name="stores">This silo's stores.</param>
    /// <param name="stop">Ends the part.</param>
    public async Task<(HeldRows? Rows, string? Error)> RunAsync(
        Func<Func<WorkerRequest, WorkerRequest>, Task<WorkerFrame>> ask, FileStores stores, CancellationToken stop)
    {
        try
        {
            using var staging = new StagingFolder();
            var output = JsonSerializer.Serialize(JsonSerializer.Deserialize<QueryOutput>(Output)! with { Folder = staging.Files });
            var answer = QueryWorkers.Answer(
                await ask(request => request with { IsTree = !RewritesFiles, Types = Types, Output = output }).ConfigureAwait(false));
            if (answer.Error is { } error)
                return (null, error);

            var report = new PartReport(JsonSerializer.Deserialize<WrittenRows>(answer.Table)!, []);
            if (Table is not null)
            {
                var upload = new TableUpload(stores, Table, Table.SchemaOf(report.Rows), staging, report.Rows.Files, partition: null);
                await upload.RunAsync(stop).ConfigureAwait(false);
                report = new PartReport(report.Rows with { Files = [] }, upload.Files);
            }

            string[] paths = [Path.Combine(staging.Files, "report"), .. report.Rows.Files.Select(staging.PathOf)];
            await File.WriteAllBytesAsync(paths[0], JsonSerializer.SerializeToUtf8Bytes(report), stop).ConfigureAwait(false);
            return (HeldRows.Take(JsonSerializer.SerializeToUtf8Bytes(paths)), null);
        }
        catch (Exception e) when (e is IOException or UnauthorizedAccessException or TableException)
        {
            return (null, e.Message);
        }
    }
}

/// <summary>A part's written rows and uploaded data files.</summary>
internal sealed record PartReport(WrittenRows Rows, IReadOnlyList<TableFile> Uploaded);
