using Cluster.Silo.Tables;
using Cluster.Sql.Protocol;

namespace Cluster.Silo.Sql.Inputs;

/// <summary>Checks the tables of one query that streams keep up to date.</summary>
internal sealed class TableChecks(DeltaTables logs, INamedTables? streams)
{
    private readonly HashSet<(string Name, bool AllowsStale)> _checked = [];

    public HashSet<string> Warnings { get; } = [];

    /// <summary>Waits for a table that a stream fills, and refuses a stale one. A use that names a version accepts any rows.</summary>
    public async Task RunAsync(CatalogEntry entry, QueryName use, TableInputs inputs, CancellationToken cancellationToken)
    {
        var allowsStale = use.AllowsStale || use.At is not null;
        var needsCheck = !use.IsDescribed && entry.Location != inputs.Target?.Table.Location;
        if (streams is null || !needsCheck || !_checked.Add((entry.Name, allowsStale)))
            return;

        long? version = use.At?.Version ?? (inputs.Versions?.TryGetValue(entry.Location!, out var pinned) == true ? pinned : null);
        var (_, warning) = await streams.ReadTableAsync(entry.Name, allowsStale, ReadAsync, cancellationToken).ConfigureAwait(false);
        if (warning is not null)
            Warnings.Add(warning);

        Task<TableSnapshot> ReadAsync() => logs.ReadAsync(entry.Location!, version, cancellationToken);
    }
}
