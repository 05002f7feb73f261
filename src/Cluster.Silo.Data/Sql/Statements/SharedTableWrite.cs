using System.Text.Json;
using Cluster.Silo.Stores;
using Cluster.Silo.Tables;
using Cluster.Sql.Protocol;

namespace Cluster.Silo.Sql.Statements;

/// <summary>
/// Collects the data files that parts upload. Each run of a part has its own file names, and only one run's report is collected, so a lost
/// or repeated part leaves only files that no commit names.
/// </summary>
internal sealed class SharedTableWrite(QueryOutput output, StagingFolder staging, FileStores stores, TableDestination table)
    : SharedWrite(output, staging)
{
    private bool _hasParts;

    /// <summary>The files with the statement's rows; none if this silo has written the rows itself.</summary>
    public IReadOnlyList<TableFile> Files { get; private set; } = [];

    protected override bool IsDivisible => Output.Matching != ColumnMatching.Values;

    public override async Task<(WrittenRows? Rows, string? Obstacle)> CombineAsync(IReadOnlyList<string> paths, CancellationToken stop)
    {
        var reports = paths.Select(ReadReport).ToList();
        var files = reports.SelectMany(report => report.Uploaded).ToList();
        if (CountPartitions(files) > QueryOutput.MaxPartitions)
            return (null, "they wrote too many partitions");

        var (store, root) = stores.Resolve($"{table.Location}/");
        var lookups = reports.SelectMany(report => report.Uploaded.Take(1)).Select(file => store.FindAsync(root + file.Path, stop));
        if (Array.Exists(await Task.WhenAll(lookups).ConfigureAwait(false), found => found is null))
            return (null, $"the store {store.Name} is not the same on all silos");

        Files = files;
        return (new WrittenRows([], reports[0].Rows.Columns, [.. reports.SelectMany(report => report.Rows.Warnings).Distinct()]), null);
    }

    /// <summary>Whether the files' total size is within the limit, and a single silo would have written fewer files.</summary>
    public bool HasSmallFiles(long maxBytes) => Files.Sum(file => file.Length) <= maxBytes && Files.Count > CountPartitions(Files);

    /// <summary>Deletes the files of lost and repeated parts.</summary>
    public Task DeleteExceptAsync(IReadOnlyList<TableFile> kept, CancellationToken stop) =>
        _hasParts ? table.DeleteExceptAsync(stores, kept, stop) : Task.CompletedTask;

    protected override PartWrite WriteOf(int part, string[] types)
    {
        _hasParts = true;
        return new PartWrite(types, JsonSerializer.Serialize(Output), table);
    }

    private static int CountPartitions(IEnumerable<TableFile> files) =>
        files.DistinctBy(file => TablePartitions.KeyOf(file.PartitionValues.Values)).Count();
}
