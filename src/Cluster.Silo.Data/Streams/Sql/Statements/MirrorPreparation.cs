using Cluster.Formats;
using Cluster.Shared;
using Cluster.Silo.Sql.Statements;
using Cluster.Silo.Streams.Inputs.Changes;
using Cluster.Silo.Streams.Inputs.Postgres;
using Cluster.Silo.Streams.Mirrors;
using Cluster.Silo.Streams.Mirrors.Selection;
using Cluster.Silo.Streams.Outputs;
using Cluster.Silo.Streams.Sql.Rows;
using Cluster.Silo.Streams.Sql.Sinks;
using Cluster.Silo.Streams.Sql.Sources;
using Cluster.Silo.Tables;
using Cluster.Sql;
using Cluster.Streams;
using Cluster.Streams.Pipelines;
using Cluster.Streams.Protocol;
using Npgsql;

namespace Cluster.Silo.Streams.Sql.Statements;

/// <summary>The tables that a statement gives to a mirror.</summary>
internal sealed class CheckedCopies(MirrorOutput output)
{
    /// <summary>The mirror's settings with the statement's schemas and options.</summary>
    public MirrorOutput Output => output with
    {
        LeftOut = Exclusions.Known,
        Found = [.. Found.UnionBy(output.Found, copy => copy.Name, StringComparer.OrdinalIgnoreCase)],
    };

    public Exclusions Exclusions { get; } = new(output, []);

    /// <summary>The columns that are left out because their names suggest secrets.</summary>
    public List<string> Secrets { get; } = [];

    public List<(string Name, DatabaseTable Table)> Listed { get; } = [];

    /// <summary>The other tables of the schemas.</summary>
    public List<FoundCopy> Found { get; } = [];

    /// <summary>The copies that can be filled now, including those of the schemas.</summary>
    public List<(SqlSink Copy, DatabaseColumn[] Columns)> Fit { get; } = [];

    /// <summary>Why each other table is left out.</summary>
    public List<string> Problems { get; } = [];
}

/// <summary>
/// Checks a stream that only copies PostgreSQL tables. Its changes go straight to the sink, so it has no state and no view.
/// </summary>
internal sealed class MirrorPreparation(
    DatabaseColumns databases, SinkCheck sinks, KeyedTables tables, TableCatalog catalog, TableWrites writes, CatalogStatements access)
{
    private const string OneDatabase = "MIRROR copies different tables of one database. Create a stream for each database.";

    /// <summary>Whether a query selects a whole source into a table with its primary key.</summary>
    public static bool IsCopy(CreateStream create, List<FollowedSource> sources) =>
        create is { Sink.Kind: SqlSinkKind.KeyedTable, Keep: null } && sources is [{ Table.Layout: var (columns, keys) }]
        && string.Concat(SqlToken.Read(create.Query.Text).Select(token => token.Text)).ToUpperInvariant()
            is "SELECT*FROMFOLLOW_POSTGRES(0)" or "FROMFOLLOW_POSTGRES(0)"
        && columns.Take(keys).Select(key => key.Name).ToHashSet(StringComparer.OrdinalIgnoreCase).SetEquals(create.Sink.Keys);

    public async Task<PreparedStream> RunAsync(CreateStream create, SqlSink[] copies, StatementAttempt attempt, CancellationToken stop)
    {
        var (database, options) = (create.Sources[0].Server!, create.Options);
        var output = new MirrorOutput([]) { DeletionVectors = options.DeletionVectors, Prefix = options.Prefix, Database = database };
        var stream = new StreamPlan(create.Name, "", null) { Life = attempt.Order.Id };
        var empty = new MirrorPlan(stream, new(database, []), output, HasDeadLetters: false);
        var found = await CheckAsync(empty, [], create.Sources.Zip(copies), attempt, stop);
        var names = found.Fit.ConvertAll(one => one.Copy.Name);
        var note = names.Count == 0 ? "" : $" It keeps the table{(names.Count > 1 ? "s" : "")} {string.Join(", ", names)} up to date.";
        return new(PlanAsync, Note: note);

        async Task<StreamPlan> PlanAsync(StreamSink<DeadLetter>? letters)
        {
            var plan = await AddAsync(empty, [], found, attempt, stop);
            return SqlPipelines.PlanOf(create.Name, EventNode<RowChange<DatabaseRow>>.Of(plan.Source), null, plan.Output, letters);
        }
    }

    /// <summary>Checks tables for a mirror that may have copies already. One that cannot be copied is left out with a warning.</summary>
    public async Task<CheckedCopies> CheckAsync(
        MirrorPlan plan, IReadOnlyList<TableCopy> present, IEnumerable<(SqlSource Source, SqlSink Copy)> given, StatementAttempt attempt,
        CancellationToken stop)
    {
        if (given.Any(one => !MirrorPlan.IsSame(one.Source.Server!, plan.Source.Database)))
            throw new SqlFailedException(OneDatabase);

        await using var connection = await databases.OpenAsync(plan.Source.Database, stop);
        var (output, schemas) = await SelectionOptions.ReadAsync(
            connection, plan.Output, present, given.Select(one => one.Source), attempt.Warnings, stop);
        var found = new CheckedCopies(output);
        foreach (var (source, copy) in given.Where(one => !SchemaTables.IsPattern(one.Source.Name)))
            found.Listed.Add((copy.Name, await CheckAsync(connection, source, copy, found, attempt, stop)));

        if (found.Listed.DistinctBy(one => one.Table.Name).Count() < found.Listed.Count)
            throw new SqlFailedException(OneDatabase);

        var known = found.Listed.Select(one => (one.Name, Source: one.Table.Name)).Concat(present.Select(one => (one.Table, one.Source)))
            .Select(one => new MirroredTable(one.Item1, [one.Source], CopyPhase.Waiting)).ToList();
        var ids = (await MirrorCatalog.FindStampsAsync(connection, known, stop)).Select(stamp => stamp?.Id ?? 0);
        var others = await SchemaTables.FindAsync(
            connection, output with { Schemas = schemas }, found.Exclusions, ids, known.Select(copy => copy.Name), stop);
        if (known.DistinctBy(copy => copy.Name, StringComparer.OrdinalIgnoreCase).Count() + others.Count > MirrorPlan.MaxTables)
            throw new SqlFailedException($"A stream can copy up to {MirrorPlan.MaxTables} tables. Divide them among several streams.");

        foreach (var table in others)
        {
            found.Found.Add(new(table.Name, table.Sources[0], table.Id));
            var source = new SqlSource(SqlSourceKind.Postgres, table.Sources[0]) { Server = plan.Source.Database };
            await CheckAsync(connection, source, new(SqlSinkKind.KeyedTable, table.Name), found, attempt, stop);
        }

        if (found.Fit is [] && schemas is [])
            throw new SqlFailedException(string.Join(' ', found.Problems));

        foreach (var (copy, columns) in found.Fit.Where(one => !present.Any(own => MirrorPlan.IsSame(own.Table, one.Copy.Name))))
            await CheckTableAsync(plan, copy with { Columns = DatabaseColumns.FieldsOf(columns) }, attempt, stop);

        attempt.Warnings.AddRange(found.Problems.Select(problem => $"A table is left out until it can be copied. {problem}"));
        if (found.Secrets is [var first, ..])
        {
            attempt.Warnings.Add($"These columns are left out, because their names suggest secrets: {string.Join(", ", found.Secrets)}. "
                + $"To copy one, use include = ['{first}'], or --include {first}.");
        }

        return found;
    }

    /// <summary>Creates the new copies, so that a query finds them at once, with a warning. Returns the new plan.</summary>
    public async Task<MirrorPlan> AddAsync(
        MirrorPlan plan, IReadOnlyList<TableCopy> present, CheckedCopies found, StatementAttempt attempt, CancellationToken stop)
    {
        var output = new StreamOutput(plan.Stream.Name, 0, plan.Stream.Life);
        foreach (var (copy, columns) in found.Fit.Where(one => !present.Any(own => MirrorPlan.IsSame(own.Table, one.Copy.Name))))
        {
            await tables.CreateAsync(copy.Name, CopyHeading.SchemaOf(columns, copy.PartitionBy), plan.Output.DeletionVectors, stop);
            await tables.ClaimAsync(copy.Name, output, attempt.OperationId, MirroredTable.FirstWarning(copy.Name), stop);
        }

        return (plan with { Output = found.Output }).Adding(found.Listed);
    }

    private async Task<DatabaseTable> CheckAsync(
        NpgsqlConnection connection, SqlSource source, SqlSink copy, CheckedCopies found, StatementAttempt attempt, CancellationToken stop)
    {
        TableCatalog.CheckName(copy.Name);
        var existing = await PostgresTable.FindAsync(connection, source.Name, stop);
        ReplicatedTable table;
        try
        {
            var whole = await DatabaseColumns.FindTableAsync(connection, source.Name, RowIdentity.KeyOrOldRow, stop);
            var name = await SelectionOptions.NameOfAsync(connection, source.Name, stop);
            table = found.Exclusions.Apply(name, whole);
            var leftOut = whole.Columns.Except(table.Columns).ToList();
            var derived = leftOut.FindAll(read => leftOut.Exists(input => read.Generation?.Inputs.Contains(input.Column.Name) == true));
            attempt.Warnings.AddRange(derived.Select(
                read => $"The column {name.Table}.{read.Column.Name} is left out, because it is generated from a column that is."));
            var secrets = leftOut.Except(derived).Where(read => found.Exclusions.IsGuess(name.Id, read.Number));
            found.Secrets.AddRange(secrets.Select(read => $"{name.Table}.{read.Column.Name}"));
        }
        catch (ClusterException e) when (existing is not null)
        {
            found.Problems.Add(e.Message);
            return await databases.WithTypesAsync(existing, source, stop);
        }

        var described = (await databases.DescribeAsync(0, source, table, stop)).Table!;
        found.Fit.Add((copy, described.Layout!.Columns));
        return described with { Layout = null };
    }

    /// <summary>Checks that a copy's name is free, or is that of an empty table or of the mirror's former copy.</summary>
    private async Task CheckTableAsync(MirrorPlan plan, SqlSink copy, StatementAttempt attempt, CancellationToken stop)
    {
        var exists = await catalog.FindAsync(copy.Name, stop) is not null;
        try
        {
            if (exists)
            {
                var write = await writes.BeginAsync(copy.Name, WriteMode.Append, attempt.OperationId, null, stop);
                access.CheckAccess(write.Name, write.Location, attempt);
                var table = await catalog.ReadAsync(copy.Name, null, stop);
                if (await CopyOrigin.IsFormerCopyAsync(table, plan, copy.Name, stop))
                    return;

                if (table.Files.Count > 0)
                    throw new TableException("That table has rows, which the copy would replace. Drop it if you no longer need them.");
            }

            await sinks.RunAsync(copy, new(SqlSourceKind.Postgres, copy.Name), attempt, stop);
        }
        catch (TableException e) when (exists)
        {
            throw new SqlFailedException($"The name {copy.Name} is taken. {e.Message} To keep both, give this stream's copies a "
                + "prefix with --prefix or WITH (prefix = '...'), or name this one with AS.");
        }
    }
}
