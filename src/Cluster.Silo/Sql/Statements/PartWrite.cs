using System.Text.Json;
using Cluster.Formats;
using Cluster.Silo.Sql.Parts;
using Cluster.Silo.Sql.Workers;
using Cluster.Silo.Stores;
using Cluster.Silo.Tables;
using Cluster.Sql.Protocol;

namespace Cluster.Silo.Sql.Statements;

/// <summary>What one part of a statement writes. It travels as JSON, so that its message names no type that older silos lack.</summary>
/// <param name="Query">The tree of the query for the part's rows.</param>
/// <param name="Types">The columns that the whole query has, see <see cref="WorkerRequest.Types"/>.</param>
/// <param name="Output">How the rows are written.</param>
/// <param name="LocalFiles">The query's files outside of stores, as the statement's silo found them.</param>
internal sealed record PartWrite(string Query, IReadOnlyList<string> Types, QueryOutput Output, IReadOnlyList<LocalInput> LocalFiles)
{
    /// <summary>Where the part uploads its files; null for a piece of a single file.</summary>
    public TableDestination? Table { get; init; }

    /// <summary>The folders in which the query's patterns found local files.</summary>
    public IReadOnlyList<LocalFolder> LocalFolders { get; init; } = [];

    /// <summary>Writes the rows. Returns a <see cref="PartReport"/>, followed by the piece if the output is a single file.</summary>
    /// <param name="ask">Adapts the part's request, and gives it to a worker.</param>
    /// <param name="folder">Where the query's relative paths start.</param>
    /// <param name="stores">This silo's stores.</param>
    /// <param name="stop">Ends the part.</param>
    public async Task<(HeldRows? Rows, string? Error)> RunAsync(
        Func<Func<WorkerRequest, WorkerRequest>, Task<WorkerFrame>> ask, string folder, FileStores stores, CancellationToken stop)
    {
        try
        {
            using var staging = new StagingFolder();
            var output = JsonSerializer.Serialize(Output with { Folder = staging.Files });
            var answer = QueryWorkers.Answer(
                await ask(request => request with { Text = Query, Types = Types, Output = output }).ConfigureAwait(false));
            if ((answer.Error ?? FindOtherInput(folder)) is { } error)
            {
                return (null, error);
            }

            var report = new PartReport(JsonSerializer.Deserialize<WrittenRows>(answer.Table)!, []);
            if (Table is not null)
            {
                var upload = new TableUpload(stores, Table, Table.SchemaOf(report.Rows), staging, report.Rows.Files, partition: null);
                await upload.RunAsync(() => Task.CompletedTask, stop).ConfigureAwait(false);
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

    /// <summary>A glob skips a file that this machine lacks, and a slice of another file with the same name has other rows.</summary>
    private string? FindOtherInput(string folder) => LocalFiles
        .Where(file => LocalInput.Find(folder, file.Name) != file).Select(file => file.Name)
        .Concat(LocalFolders.Where(seen => LocalFolder.Find(seen.Name, seen.Extension) != seen).Select(seen => seen.Name))
        .Select(name => $"{name} has changed, or is not the same on all silos").FirstOrDefault();
}

/// <summary>A file on a silo's disk. Its length alone would not tell two exports with fields of a fixed width apart.</summary>
internal sealed record LocalInput(string Name, long? Bytes, long? ModifiedTicks)
{
    public static LocalInput Find(string folder, string name) => new FileInfo(Path.Combine(folder, name)) is { Exists: true } file
        ? new(name, file.Length, file.LastWriteTimeUtc.Ticks)
        : new(name, null, null);
}

/// <summary>How many files of one kind a folder has. A part expands patterns again, and would load a file that only its silo has.</summary>
internal sealed record LocalFolder(string Name, string Extension, int Files)
{
    public static LocalFolder Find(string name, string extension) =>
        new(name, extension, Directory.Exists(name) ? Directory.EnumerateFiles(name, $"*{extension}").Count() : 0);
}

/// <summary>What a part has written, with the data files that it has uploaded.</summary>
internal sealed record PartReport(WrittenRows Rows, IReadOnlyList<TableFile> Uploaded);
