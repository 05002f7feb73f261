using System.Text.Json;
using Cluster.Formats;
using Cluster.Silo.Sql.Inputs;
using Cluster.Silo.Sql.Parts;
using Cluster.Silo.Sql.Splitting;
using Cluster.Silo.Sql.Workers;
using Cluster.Silo.Stores;
using Cluster.Silo.Tables;
using Cluster.Sql;
using Cluster.Sql.Protocol;
using Microsoft.Extensions.Options;
using static Cluster.Silo.Sql.Statements.StatementRunner;

namespace Cluster.Silo.Sql.Statements;

/// <summary>Applies a list of changes to the files that they touch. All silos rewrite files side by side.</summary>
internal sealed class FileRewriter(
    QueryWorkers workers, FileStores stores, SiloCalls<ISqlPartHost> hosts, ILocalSiloDetails self, IOptions<ClusterSqlOptions> options)
{
    private const int FewRows = 16;
    private const int Pieces = 8;

    private static readonly SqlQuestion Blank = new("", new byte[sizeof(int)], "", int.MaxValue);

    /// <summary>Adds the old and the new files to an edit.</summary>
    public async Task ApplyAsync(ChangeRun run, ChangeQueries queries, IReadOnlyList<TableFile> changes, CancellationToken stop)
    {
        var (target, position) = (run.Target, queries.Schema.Columns[0]);
        var stored = changes.Zip(await target.Table.LocateAsync(changes, stop).ConfigureAwait(false)).ToList();
        var summary = await workers.RunAsync(Blank with { Text = ChangeQueries.Summary, Inputs = InputsOf(_ => true) }, stop)
            .ConfigureAwait(false);
        var touched = SqlTable.Read(run.Attempt.TableOf(summary)).Rows.Select(row => row[3] is true
            ? throw new SqlFailedException(
                $"Several rows of the source change the same row of {target.TableName}, so nothing was changed. Keep one for each key, "
                + "for example with QUALIFY row_number() OVER (PARTITION BY id ORDER BY changed_at DESC) = 1.")
            : (File: target.Files[(int)(long)row[0]!], Changed: (long)row[1]!, Deleted: (long)row[2]!)).ToList();

        var parts = new List<QueryPart>();
        var remaining = touched.Where(one => one.Deleted != one.File.LiveRows).Select(one => one.File);
        foreach (var files in TableMaintenance.Pack(remaining, options.Value.FileBytes / 2))
        {
            var (from, to) = (target.FirstPositionOf(files[0]), target.FirstPositionOf(files[^1]) + (1L << PinnedTable.RowBits));
            var inputs = InputsOf(file => file.RangeOf(position) is var range && !((long?)range.Min >= to || (long?)range.Max < from)
                && range.Nulls != file.Rows);
            inputs.Tables.Add(await target.PinAsync(files, new(stores, inputs), stop).ConfigureAwait(false));
            var isSmallChange = run.Edit.Epoch is null && touched.Sum(one => one.Changed) <= FewRows;
            var pieceBytes = isSmallChange ? PieceBytesOf(files) : null;
            parts.Add(Part(run, queries.Rewrite(from, to), inputs, Count(files.Count, "file"), pieceBytes));
        }

        foreach (var file in changes.Where(file => file.RangeOf(position).Nulls > 0))
            parts.Add(Part(run, queries.NewRows(), InputsOf(other => other == file), "new rows"));

        var (written, plan) = await RunAsync(parts, stop).ConfigureAwait(false);
        var (inserted, deleted) = (changes.Sum(file => file.RangeOf(position).Nulls!.Value), touched.Sum(one => one.Deleted));
        if (touched.TrueForAll(one => one.File.Rows is not null)
            && touched.Sum(one => one.File.LiveRows) - deleted + inserted != written.Sum(file => file.Rows))
        {
            throw new TableException($"A file of {target.TableName} has other rows than the log says. Nothing was changed.");
        }

        run.Edit.Removed.UnionWith(touched.Select(one => one.File.Path));
        run.Edit.Added.AddRange(written);
        run.Edit.Counts = new(run.Edit.Counts.Inserted + inserted, touched.Sum(one => one.Changed) - deleted, deleted);
        run.Attempt.Plan = new(
            $"{run.Attempt.Plan!.Reason} Rewrote {Count(remaining.Count(), "file")} ({Count(remaining.Sum(file => file.Length), "byte")}).",
            run.Attempt.Plan.Parts.Concat(plan).ToArray());

        QueryInputs InputsOf(Func<TableFile, bool> isNeeded)
        {
            var inputs = new QueryInputs();
            var files = stored.Where(pair => isNeeded(pair.First))
                .Select(pair => new PinnedTableFile(new StoreListing(stores, inputs).Pin(target.Table.Store, pair.Second), null, []));
            var columns = queries.Schema.Columns.Select(column => new ResultColumn(column.Name, column.QueryType));
            inputs.Tables.Add(new(ChangeQueries.Changes, [.. columns], [], [.. files]));
            return inputs;
        }
    }

    /// <summary>
    /// A file in which a few rows change is divided, so that the next such change rewrites less. Rows that never change stay in large
    /// files. Returns null for files of about one row group. DuckDB ends a file after the group that exceeds the size.
    /// </summary>
    private static long? PieceBytesOf(List<TableFile> files)
    {
        var (bytes, groups) = (files.Sum(file => file.Length), files.Sum(file => file.Rows ?? 0) / (double)QueryOutput.GroupRows);
        return groups < 2 ? null : (long)(0.75 * bytes / Math.Min(groups, Pieces));
    }

    private QueryPart Part(ChangeRun run, string query, QueryInputs inputs, string reads, long? pieceBytes = null)
    {
        // The margin keeps a file that has grown a little in one piece.
        var output = run.Destination.Filling(new() { FileBytes = pieceBytes ?? options.Value.FileBytes * 3 / 2 });
        var write = new PartWrite([], JsonSerializer.Serialize(output), run.Destination, RewritesFiles: true);
        return new(query, [], reads) { Inputs = inputs, Write = write };
    }

    private async Task<(List<TableFile>, IReadOnlyList<SqlPlanPart>)> RunAsync(List<QueryPart> parts, CancellationToken stop)
    {
        var own = new ClusterMember(self.SiloAddress, SiloStatus.Active, self.Name);
        var others = hosts.ActiveMembers.Where(silo => !silo.SiloAddress.Equals(own.SiloAddress)).ToList();
        while (parts.Count > 0)
        {
            // With two parts at a time, a silo transfers one file while it rewrites another.
            List<ClusterMember> lanes = [own, .. others, own, .. others.Where(silo => !IsOnThisMachine(silo))];
            var run = new PartRun(new(parts, 1, GivesResult: false), [], Blank, null, hosts);
            if (await run.RunAsync([.. lanes.Take(parts.Count)], stop).ConfigureAwait(false) is not { } error)
                return ([.. run.Rows.SelectMany(rows => JsonSerializer.Deserialize<PartReport>(rows.Rows)!.Uploaded)], run.Plan);

            // Another silo may lack the store or a query worker.
            others = others.Count > 0 && parts.Count > 1 ? [] : throw new SqlFailedException(MarkedPlace.Move(error, ""));
        }

        return ([], []);

        bool IsOnThisMachine(ClusterMember silo) => silo.SiloAddress.Endpoint.Address.Equals(own.SiloAddress.Endpoint.Address);
    }
}
