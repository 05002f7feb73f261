using Cluster.Formats;

namespace Cluster.Silo.Tables;

/// <summary>Knows the tables that only one stream may write to.</summary>
internal interface ITableOwners
{
    /// <exception cref="TableException">The table has such an owner.</exception>
    Task ThrowIfOwnedAsync(string name, TableSnapshot table, CancellationToken cancellationToken);

    /// <summary>Whether others may add columns. A keyed table needs them before its stream's rows get new properties.</summary>
    bool AllowsNewColumns(TableSnapshot table);
}
