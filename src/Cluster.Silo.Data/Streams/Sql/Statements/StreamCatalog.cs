using Cluster.Silo.Sql.Splitting;
using Cluster.Silo.Streams.Hosting;
using Cluster.Silo.Tables;
using Cluster.Sql;
using Cluster.Streams;
using Cluster.Streams.Protocol;

namespace Cluster.Silo.Streams.Sql.Statements;

/// <summary>The names of streams as SQL sees them: ignoring case, and in one namespace with tables and views.</summary>
internal sealed class StreamCatalog(StreamFinder finder, TableCatalog tables)
{
    /// <summary>Programs can start streams whose names differ only in case. The exact name wins then.</summary>
    public async Task<StreamPlan?> FindAsync(string name, CancellationToken stop)
    {
        var alike = (await finder.ListAsync(stop)).Where(other => other.Equals(name, StringComparison.OrdinalIgnoreCase));
        var found = (await Task.WhenAll(alike.Select(other => finder.LocateAsync(other, stop)))).OfType<StreamLocation>()
            .Select(stream => stream.Plan).ToList();
        return found.Count < 2 ? found.FirstOrDefault() : found.Find(plan => plan.Name == name) ?? throw new SqlFailedException(
            $"{name} could mean the streams {string.Join(" and ", found.Select(plan => plan.Name))}. Spell it as one of them.");
    }

    /// <summary>A query prefers the catalog's names, and would silently read something other than the stream's result.</summary>
    public async Task ThrowIfClashAsync(CreateStream create, CancellationToken stop)
    {
        if (await tables.FindAsync(create.Name, stop) is { } entry)
            throw TableCatalog.Exists(entry);

        var sinks = new[] { create.Sink, create.DeadLetters }.OfType<SqlSink>().ToList();
        if (sinks is [var first, var second] && IsSameKind(first, second) && IsSame(first.Name, second.Name))
            throw new SqlFailedException($"The results and the dead letters both go to {first.Name}. Give each its own sink.");

        var written = sinks.Concat(create.Copies).Where(sink => sink.IsTable).Select(sink => sink.Name).ToList();
        if (ClearNames.Repeated(written) is { } twice)
            throw new SqlFailedException($"The stream would write the table {twice} twice. Give a copy another name with AS.");

        if (written.Exists(table => IsSame(table, create.Name)))
            throw new SqlFailedException($"The stream's result is the view {create.Name}, so its table needs another name.");

        foreach (var name in written.Append(create.Name))
        {
            // The grain decides between two statements that create the same stream.
            if (await finder.FindViewAsync(name, stop) is { Stream.Plan.Name: var owner } && owner != create.Name)
                throw new SqlFailedException($"{name} is a view of the stream {owner}. Choose another name, or drop that stream.");
        }

        static bool IsSame(string one, string other) => one.Equals(other, StringComparison.OrdinalIgnoreCase);
        static bool IsSameKind(SqlSink one, SqlSink other) => one.Kind == other.Kind || (one.IsTable && other.IsTable);
    }
}
