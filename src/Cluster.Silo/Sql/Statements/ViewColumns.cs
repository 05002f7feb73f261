using System.Collections.Concurrent;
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

    /// <summary>The timeout for all views together, so that a listing completes before its caller times out.</summary>
    private static readonly TimeSpan Timeout = TimeSpan.FromSeconds(15);

    private readonly ConcurrentDictionary<string, (string Inputs, long At, SqlTableInfo View)> _known = new(StringComparer.Ordinal);

    /// <summary>Fills in the columns of the views in a listing of the entries.</summary>
    public async Task DescribeAsync(List<CatalogEntry> entries, SqlTableInfo[] listed, CancellationToken cancellationToken)
    {
        foreach (var expired in _known.Where(known => time.GetElapsedTime(known.Value.At) > MaxAge))
            _known.TryRemove(expired);

        using var timeout = new CancellationTokenSource(Timeout, time);
        using var stop = CancellationTokenSource.CreateLinkedTokenSource(timeout.Token, cancellationToken);
        var byName = entries.Zip(listed).ToDictionary(pair => pair.First.Name, StringComparer.OrdinalIgnoreCase);
        foreach (var (index, entry) in entries.Index().Where(entry => entry.Item.ViewSql is not null))
        {
            var inputs = string.Join('\0', Inputs(entry.Name, byName, []));
            if (_known.TryGetValue(entry.Name, out var known) && known.Inputs == inputs)
            {
                listed[index] = known.View;
                continue;
            }

            // Only the view that used up the time is remembered as slow. The next listing continues after it.
            var isLate = timeout.IsCancellationRequested;
            try
            {
                listed[index] = await DescribeAsync(listed[index], stop.Token).ConfigureAwait(false);
            }
            catch (OperationCanceledException) when (timeout.IsCancellationRequested)
            {
                listed[index] = listed[index] with { Error = $"Describing the views took too long. Run DESCRIBE {entry.Name}." };
            }

            if (!isLate)
                _known[entry.Name] = (inputs, time.GetTimestamp(), listed[index]);
        }
    }

    /// <summary>Returns the definition of a table or view, and those of its possible dependencies.</summary>
    private static List<string> Inputs(string name, Dictionary<string, (CatalogEntry, SqlTableInfo)> all, HashSet<string> seen) =>
        all.GetValueOrDefault(name) is ({ } entry, var info) && seen.Add(entry.Name)
            ? [
                $"{entry.Name} {entry.ViewFolder} {entry.ViewSql} {string.Concat(entry.ViewColumns ?? [])} {string.Concat(info.Columns)}",
                .. SqlToken.Read(entry.ViewSql ?? "").SelectMany(token => Inputs(token.Text.Trim('"', '\''), all, seen)),
            ]
            : [];

    private async Task<SqlTableInfo> DescribeAsync(SqlTableInfo view, CancellationToken stop)
    {
        var question = new SqlQuestion($"DESCRIBE FROM {SqlText.Identifier(view.Name)}", new byte[sizeof(int)], "", int.MaxValue);
        var answer = await queries.RunAsync(question, stop).ConfigureAwait(false);
        var rows = answer.Table is { } table ? SqlTable.Read(table).Rows : [];
        var columns = rows.Select(row => new SqlTableColumn((string)row[0]!, (string)row[1]!, IsNullable: true));
        return view with { Columns = columns.ToArray(), Error = answer.Error };
    }
}
