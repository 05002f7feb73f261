using Cluster.Shared;
using Cluster.Silo.Sql;
using Cluster.Silo.Sql.Inputs;
using Cluster.Silo.Sql.Statements;
using Cluster.Silo.Tables;
using Cluster.Sql;
using Cluster.Sql.Protocol;
using Microsoft.Extensions.Options;

namespace Cluster.Silo.Streams.Outputs;

/// <summary>Deletes rows by adding them to the deletion vectors of their files.</summary>
internal sealed class RowMarker(QueryRunner queries, IOptions<ClusterSqlOptions> options)
{
    /// <summary>The silo holds each position as an object. With more rows than this, rewriting their files costs little per row.</summary>
    private int MaxRows => Math.Min(2_000_000, options.Value.MaxResultBytes / 16);

    /// <summary>Deletes the rows <c>t</c> that meet a condition with a row of a source. Returns false if files must be rewritten.</summary>
    public async Task<bool> TryDeleteAsync(ChangeRun run, string source, string condition, CancellationToken stop)
    {
        var (table, files) = (run.Target.Table, run.Target.Files);
        if (!table.State.WritesVectors || files.Any(file => file.Rows is null))
            return false;

        // Finding some rows again costs less than testing every row against a vector.
        var whole = new ChangeTarget(run.Target.TableName, table) { Files = [.. files.Select(file => file with { Deleted = null })] };
        var question = new StatementReader(run.Attempt.Order.Question)
            .Query($"SELECT t.{SqlText.Identifier(PinnedTable.Position)} FROM {ChangeTarget.Name} t, {source} WHERE {condition}");
        var found = SqlTable.Read(run.Attempt.TableOf(await queries.RunAsync(question with { MaxRows = MaxRows }, null, whole, stop)));
        if (found.IsCut)
            return false;

        var touched = found.Rows.Select(row => (long)row[0]!).GroupBy(position => (int)(position >> PinnedTable.RowBits));
        var deletions = new List<(TableFile File, DeletedRows Rows)>();
        foreach (var some in touched.Chunk(DeltaLog.Parallelism))
            deletions.AddRange(await Task.WhenAll(some.Select(positions => AddAsync(files[positions.Key], positions))));

        deletions.RemoveAll(one => NewRows(one) == 0);
        run.Target.Reads.AddRange(whole.Reads);
        run.Edit.Counts = run.Edit.Counts with { Deleted = deletions.Sum(NewRows) };
        await run.Edit.MarkAsync(deletions, stop);
        return true;

        static long NewRows((TableFile File, DeletedRows Rows) deletion) => deletion.Rows.Count - (deletion.File.Deleted?.Cardinality ?? 0);

        async Task<(TableFile, DeletedRows)> AddAsync(TableFile file, IEnumerable<long> positions)
        {
            var (rows, first) = (await table.ReadDeletedAsync(file, stop), whole.FirstPositionOf(file));
            foreach (var position in positions)
                rows.Add(position - first);

            return (file, rows);
        }
    }
}
