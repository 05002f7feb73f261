using System.Collections.Concurrent;

namespace Cluster.Silo.Sql.Planning;

/// <summary>A source of a stream whose columns can have types of PostgreSQL.</summary>
internal interface ITypedSource
{
    /// <summary>Null unless the stream has a query.</summary>
    TypeWatch? Types { get; set; }
}

/// <summary>
/// Checks a stream's query again when a column's <see cref="Cluster.Sql.Protocol.SourceType"/> differs from the planned one. A migration
/// can change that type, and a plan that 0.5.0 stored has none.
/// </summary>
internal sealed class TypeWatch(Func<CancellationToken, Task> checkQuery)
{
    private readonly ConcurrentDictionary<(string Table, string Column), string?> _accepted = [];

    /// <exception cref="ClusterException">The query would treat a column as its text.</exception>
    public async Task SeeAsync(string table, IEnumerable<(string Name, string? Planned, string? Now)> columns, CancellationToken stop)
    {
        var changed = columns.Where(one => one.Now is not null && one.Now != _accepted.GetOrAdd((table, one.Name), one.Planned)).ToList();
        if (changed.Count > 0)
            await checkQuery(stop).ConfigureAwait(false);

        changed.ForEach(one => _accepted[(table, one.Name)] = one.Now);
    }
}
