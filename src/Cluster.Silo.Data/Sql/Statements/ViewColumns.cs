using Cluster.Shared;
using Cluster.Silo.Tables;
using Cluster.Sql;
using Cluster.Sql.Protocol;

namespace Cluster.Silo.Sql.Statements;

/// <summary>Determines the current columns of views. PostgreSQL clients list them often, so each silo caches them.</summary>
internal sealed class ViewColumns(QueryRunner queries, TimeProvider time)
{
    /// <summary>Entries expire, because there is no notification when a view's files change.</summary>
    private static readonly TimeSpan MaxAge = TimeSpan.FromMinutes(1);

    /// <summary>
    /// The timeout for one view, and for all views of a listing together. It must be shorter than the response timeout of
    /// <see cref="ISqlStatementGrain.ListTablesAsync"/>.
    /// </summary>
    private static readonly TimeSpan Timeout = TimeSpan.FromSeconds(20);

    /// <summary>Holds running descriptions too. A client repeats a slow listing, and each repeat would otherwise start a worker.</summary>
    private readonly Dictionary<string, (string Inputs, long At, Task<SqlTableInfo> View)> _known = new(StringComparer.Ordinal);

    /// <summary>Fills in the columns of the views in a listing of the entries.</summary>
    public async Task DescribeAsync(List<CatalogEntry> entries, SqlTableInfo[] listed, CancellationToken cancellationToken)
    {
        lock (_known)
        {
            foreach (var (name, known) in _known)
            {
                if (time.GetElapsedTime(known.At) > MaxAge || known.View is { IsCompleted: true, IsCompletedSuccessfully: false })
                    _known.Remove(name);
            }
        }

        using var timeout = new CancellationTokenSource(Timeout, time);
        using var stop = CancellationTokenSource.CreateLinkedTokenSource(timeout.Token, cancellationToken);
        var byName = entries.Zip(listed).ToDictionary(pair => pair.First.Name, StringComparer.OrdinalIgnoreCase);
        foreach (var (index, entry) in entries.Index().Where(entry => entry.Item.ViewSql is not null))
        {
            var inputs = string.Join('\0', Inputs(entry.Name, byName, []));
            try
            {
                listed[index] = await FindOrStart(listed[index], inputs, stop.Token).WaitAsync(stop.Token).ConfigureAwait(false);
            }
            catch (OperationCanceledException) when (timeout.IsCancellationRequested)
            {
                // A description that has started runs on, and the next listing continues with it.
                listed[index] = TimedOut(listed[index]);
            }
        }
    }

    private static SqlTableInfo TimedOut(SqlTableInfo view) =>
        view with { Error = $"Describing the views took too long. Run DESCRIBE {view.Name}." };

    /// <summary>Returns the definition of a table or view, and those of its possible dependencies.</summary>
    private static List<string> Inputs(string name, Dictionary<string, (CatalogEntry, SqlTableInfo)> all, HashSet<string> seen) =>
        all.GetValueOrDefault(name) is ({ } entry, var info) && seen.Add(entry.Name)
            ? [
                $"{entry.Name} {entry.ViewFolder} {entry.ViewSql} {string.Concat(entry.ViewColumns ?? [])} {string.Concat(info.Columns)}",
                .. SqlToken.Read(entry.ViewSql ?? "").SelectMany(token => Inputs(token.Text.Trim('"', '\''), all, seen)),
            ]
            : [];

    private Task<SqlTableInfo> FindOrStart(SqlTableInfo view, string inputs, CancellationToken stop)
    {
        lock (_known)
        {
            if (!_known.TryGetValue(view.Name, out var known) || known.Inputs != inputs)
            {
                stop.ThrowIfCancellationRequested();
                _known[view.Name] = known = (inputs, time.GetTimestamp(), Task.Run(() => DescribeAsync(view), CancellationToken.None));
            }

            return known.View;
        }
    }

    private async Task<SqlTableInfo> DescribeAsync(SqlTableInfo view)
    {
        using var timeout = new CancellationTokenSource(Timeout, time);
        try
        {
            var question = new SqlQuestion($"DESCRIBE FROM {SqlText.Identifier(view.Name)}", new byte[sizeof(int)], "", int.MaxValue);
            var answer = await queries.RunAsync(question, timeout.Token).ConfigureAwait(false);
            var rows = answer.Table is { } table ? SqlTable.Read(table).Rows : [];
            var columns = rows.Select(row => new SqlTableColumn((string)row[0]!, (string)row[1]!, IsNullable: true));
            return view with { Columns = columns.ToArray(), Error = answer.Error };
        }
        catch (OperationCanceledException) when (timeout.IsCancellationRequested)
        {
            return TimedOut(view);
        }
    }
}
