using Cluster.Silo.Sql;
using Cluster.Silo.Sql.Inputs;
using Cluster.Silo.Sql.Statements;
using Cluster.Silo.Streams.Inputs.Changes;
using Cluster.Silo.Streams.Outputs;
using Cluster.Silo.Tables;
using Cluster.Sql;
using Cluster.Sql.Protocol;
using Cluster.Streams;

namespace Cluster.Silo.Streams.Mirrors;

/// <summary>One commit: a heading, or the rows between two headings. A heading that clears the table includes its rows.</summary>
internal sealed record CopyStep(CopyHeading? Heading, List<RowChange<DatabaseRow>> Rows, bool Clears = false)
{
    /// <summary>Leaves out what comes before the table is cleared or stops, since it may be part of a transaction.</summary>
    public static List<CopyStep> Split(List<RowChange<DatabaseRow>> changes)
    {
        var steps = new List<CopyStep>();
        foreach (var change in changes)
        {
            if (CopyHeading.Parse(change.After?.Layout) is { } heading)
            {
                if (change.Kind == ChangeKind.Clear || !heading.TakesChanges)
                    steps.Clear();

                steps.Add(new(heading, [], change.Kind == ChangeKind.Clear));
            }
            else if (steps is [.., { Heading: null } or { Clears: true }])
            {
                steps[^1].Rows.Add(change);
            }
            else
            {
                steps.Add(new(null, [change]));
            }
        }

        return steps;
    }
}

/// <summary>The copy would differ from its source.</summary>
internal sealed class CopyStoppedException(string message) : InvalidOperationException(message);

/// <summary>Prepares the commit of a step. Staged files can have other columns than the table, which gets both in one commit.</summary>
internal sealed class CopyChange(KeyedTables keyed, QueryRunner queries, CopyStep step, ChangeRun run)
{
    private readonly TableSnapshot _table = run.Target.Table;
    private readonly CopyHeading? _stored = CopyHeading.Parse(run.Target.Table.State.Setting(CopyHeading.Setting));

    private string Name => run.Target.TableName;

    /// <exception cref="CopyStoppedException">The copy cannot follow its source.</exception>
    public async Task ApplyAsync(bool stages, CancellationToken stop)
    {
        var heading = step.Heading ?? _stored!;
        if (!heading.TakesChanges)
        {
            StagedFiles.Discard(run);
            Configure(CopyHeading.Setting, heading.Phase == CopyPhase.Removed ? "" : heading.Write());
            Configure(CopyHeading.WarningSetting, heading.Warning ?? "");
            return;
        }

        var hasNewColumns = !step.Clears && !Identities(_stored!).SequenceEqual(Identities(heading));
        var isRedefined = step.Clears || hasNewColumns || _stored!.IsRedefined;
        var before = _stored is { IsRedefined: true } ? SchemaOf(_stored) : _table.Schema;
        var after = isRedefined ? SchemaOf(heading) : CopyHeading.WithTypes(_table.Schema, heading.Columns);
        stages |= heading.Phase == CopyPhase.Filling;
        if (!stages && !after.IsSameAs(_table.Schema))
            run.Edit.Redefine(after);

        // The statements below match and move the stored text, whatever it means.
        (before, after) = (CopyHeading.WithTypes(before, []), CopyHeading.WithTypes(after, []));
        await StagedFiles.ChangeAsync(run, stages, ChangeAsync, stop);
        Configure(CopyHeading.Setting, (heading with { Removes = null, Checksum = null, IsRedefined = isRedefined && stages }).Write());
        if (!stages || heading.Warning is not null)
            Configure(CopyHeading.WarningSetting, heading.Warning ?? "");

        async Task ChangeAsync(ChangeRun staged)
        {
            var change = With(staged, step.Clears ? after : before) with { Destination = run.Destination with { Schema = after } };
            if (step.Clears)
            {
                run.Target.Reads.Add(null);
                run.Edit.Removed.UnionWith(change.Target.Files.Select(file => file.Path));
                run.Edit.Counts = run.Edit.Counts with { Deleted = stages ? 0 : _table.Rows ?? 0 };
            }

            if (hasNewColumns)
                await ChangeColumnsAsync(change, heading, after, stop);
            else if (heading.Removes is { } condition)
                await keyed.RunAsync(change, $"DELETE FROM {SqlText.Identifier(Name)} WHERE {condition}", stop);
            else if (heading.Checksum is { } checksum)
                await CompareAsync(change, checksum, heading, stop);
            else
                await new CopyRows(keyed, change, heading).ReplaceAsync(step.Rows, step.Clears, stop);
        }

        static IEnumerable<(int, string, string)> Identities(CopyHeading heading) =>
            heading.Columns.Select(column => (column.Number, column.Name, column.Type));
    }

    /// <summary>The table keeps those of its partition columns that the source still has.</summary>
    private TableSchema SchemaOf(CopyHeading heading) => CopyHeading.SchemaOf(
        heading.Columns,
        [.. _table.Schema.PartitionColumns.Intersect(heading.Columns.Select(column => column.Name), StringComparer.OrdinalIgnoreCase)]);

    private void Configure(string setting, string value)
    {
        if (_table.State.Setting(setting) != value)
            run.Edit.Configure(setting, value);
    }

    /// <summary>Lets statements read files that have other columns than the table.</summary>
    private ChangeRun With(ChangeRun change, TableSchema schema)
    {
        if (schema.IsSameAs(_table.Schema))
            return change;

        var metadata = _table.State.Metadata! with
        {
            SchemaString = TableTypes.Struct(schema.Columns),
            PartitionColumns = [.. schema.PartitionColumns],
        };
        var protocol = TableSubset.ProtocolFor(schema, _table.State.Protocol);
        LogAction[] definition = [new() { Protocol = protocol }, new() { MetaData = metadata }];
        var table = new TableSnapshot(_table.Log, new LogState().Apply(_table.Version, _table.State.Source!, definition));
        return change with { Target = new(Name, table) { Files = change.Target.Files, Reads = change.Target.Reads } };
    }

    /// <summary>Rewrites the copy from its own rows, unless it only gains columns without a default.</summary>
    private async Task ChangeColumnsAsync(ChangeRun change, CopyHeading heading, TableSchema after, CancellationToken stop)
    {
        var (before, earlier) = (change.Target.Table.Schema, _stored!.Columns.ToDictionary(column => column.Number));
        if (!before.Columns.Select(column => column.Name).SequenceEqual(earlier.Values.OrderBy(old => old.Number).Select(old => old.Name)))
            throw new CopyStoppedException($"The columns of {Name} were changed here, so it cannot follow a migration of its source.");

        var values = new List<string>();
        foreach (var column in heading.Columns)
        {
            var old = earlier.GetValueOrDefault(column.Number);
            if (old is not null && MayHaveRounded(old, column))
                throw new CopyStoppedException($"The column {old.Name} is {old.Type}, but its source is {column.Type}. It may be rounded.");

            var value = old is not null ? SqlText.Identifier(old.Name) : column.Default is { } text ? SqlText.Quoted(text) : "NULL";
            values.Add($"{value}::{after.Find(column.Name)!.SqlType} AS {SqlText.Identifier(column.Name)}");
        }

        var keepsFiles = after.Accepts(before) && Array.TrueForAll(
            heading.Columns, column => earlier.GetValueOrDefault(column.Number) is { } old ? old.Name == column.Name : IsNew(column));
        if (!keepsFiles)
        {
            var select = $"SELECT {string.Join(", ", values)} FROM {ChangeTarget.Name}";
            await keyed.RunAsync(change, $"INSERT OVERWRITE {SqlText.Identifier(Name)} BY NAME {select}", stop);
        }

        bool IsNew(DatabaseColumn column) => column.Default is null && before.Find(column.Name) is null;
    }

    private bool MayHaveRounded(DatabaseColumn old, DatabaseColumn column) => !Migration.Holds(column.Type, old.Type)
        || (!_stored!.FollowsDigits && TextRows.DigitsOf(old.Type)?.Scale != TextRows.DigitsOf(column.Type)?.Scale);

    private async Task CompareAsync(ChangeRun change, CopyChecksum checksum, CopyHeading heading, CancellationToken stop)
    {
        var question = new StatementReader(run.Attempt.Order.Question).Query(checksum.QueryOf(ChangeTarget.Name, heading.Columns));
        var answer = await queries.RunAsync(question with { MaxRows = 1 }, null, change.Target, stop);
        if (SqlTable.Read(run.Attempt.TableOf(answer)).Rows[0][0] as string != checksum.Value)
            throw new CopyStoppedException(checksum.Problem);
    }
}
