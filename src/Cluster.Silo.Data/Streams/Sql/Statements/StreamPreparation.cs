using System.Text.Json;
using Cluster.Data.Pipelines;
using Cluster.Formats;
using Cluster.Silo.Sql.Inputs;
using Cluster.Silo.Sql.Planning;
using Cluster.Silo.Sql.Statements;
using Cluster.Silo.Sql.Workers;
using Cluster.Silo.Streams.Outputs;
using Cluster.Silo.Streams.Sql.Rows;
using Cluster.Silo.Streams.Sql.Sinks;
using Cluster.Silo.Streams.Sql.Sources;
using Cluster.Silo.Tables;
using Cluster.Sql;
using Cluster.Sql.Protocol;
using Cluster.Streams;
using Cluster.Streams.Pipelines;
using Cluster.Streams.Protocol;
using Refusal = Cluster.Silo.Sql.Planning.Refusal;

namespace Cluster.Silo.Streams.Sql.Statements;

/// <summary>A stream that has passed its checks.</summary>
/// <param name="PlanAsync">Takes the sink of dead letters, stores what the stream needs, and describes it.</param>
/// <param name="Warning">See <see cref="StreamPlan.Warning"/>.</param>
/// <param name="Note">The end of the statement's message.</param>
internal sealed record PreparedStream(Func<StreamSink<DeadLetter>?, Task<StreamPlan>> PlanAsync, string? Warning = null, string Note = "");

/// <summary>Checks CREATE STREAM, and chooses the plan that keeps the least: a copy, partial results, or rows by key.</summary>
internal sealed class StreamPreparation(
    SourceColumns columns, DatabaseColumns databases, StreamPlanner planner, SinkCheck sinks, SqlPipelines pipelines, RowPipelines rows,
    MirrorPreparation mirrors, KeyedTables tables, QueryWorkers workers, Func<QueryBinder> newBinder)
{
    private static readonly SqlField[] LetterColumns =
        [new(nameof(DeadLetter.Event), "VARCHAR"), new(nameof(DeadLetter.Place), "VARCHAR"), new(nameof(DeadLetter.Error), "VARCHAR")];

    public async Task<PreparedStream> RunAsync(CreateStream create, StatementAttempt attempt, CancellationToken stop)
    {
        var sources = create.Copies is [] ? await FindSourcesAsync(create, attempt, stop) : [];
        var copies = MirrorPreparation.IsCopy(create, sources) ? [create.Sink!] : create.Copies;
        var prepared = copies is []
            ? await PrepareQueryAsync(create, sources, attempt, stop)
            : await mirrors.RunAsync(create, copies, attempt, stop);
        var checkedSources = sources is [] ? create.Sources : sources.Select(found => found.Source);
        foreach (var source in create.DeadLetters is null ? [] : checkedSources)
            await sinks.RunAsync(create.DeadLetters! with { Columns = LetterColumns }, source, attempt, stop);

        var warnings = attempt.Warnings.Distinct().ToList();
        attempt.Warnings.Clear();
        attempt.Warnings.AddRange(warnings);
        var notes = sources.Distinct().Select(source => source.Source).Where(source => source.IsInferred).Select(source =>
            $" It reads the columns {string.Join(", ", source.Columns.Select(column => $"{column.Name} {column.Type}"))}"
            + (sources.Count > 1 ? $" from {source.Name}." : "."));
        return prepared with { Note = prepared.Note + string.Concat(notes) };
    }

    private async Task<List<FollowedSource>> FindSourcesAsync(CreateStream create, StatementAttempt attempt, CancellationToken stop)
    {
        var sources = new List<FollowedSource>();
        Func<Task<SqlField[]>>? targets = create.Sources.Length > 1 ? null : () => sinks.ColumnsAsync(create.Sink, stop);
        foreach (var (number, given) in create.Sources.Index())
        {
            var found = given.Kind switch
            {
                SqlSourceKind.Postgres => await databases.FindAsync(number, given, stop),
                SqlSourceKind.View => new(number, await columns.FixViewAsync(given, stop)),
                _ => new(number, await columns.FixAsync(given, create.Query, targets, attempt, stop)),
            };
            var alike = sources.FindAll(other => (other.Source.Kind, other.Source.Server) == (given.Kind, given.Server)
                && SqlText.IsSameName(other.Source.Name, found.Source.Name));
            var same = alike.Find(other => JsonSerializer.Serialize(other.Source) == JsonSerializer.Serialize(found.Source));
            if (same is null && alike.Count > 0 && given.Kind is SqlSourceKind.Pushed or SqlSourceKind.Postgres)
            {
                throw new SqlFailedException($"The query reads {given.Name} with different columns. Read it once, in WITH"
                    + (given.Kind == SqlSourceKind.Pushed ? ", or name each input, as in follow_pushed('orders', columns = {...})." : "."));
            }

            sources.Add(same ?? found);
        }

        return sources;
    }

    private async Task<PreparedStream> PrepareQueryAsync(
        CreateStream create, List<FollowedSource> sources, StatementAttempt attempt, CancellationToken stop)
    {
        var session = new PlanningSession(workers, newBinder, create.Query.Folder, stop);
        var (merged, keyed, fixedCopies) = await ChoosePlanAsync(create, sources, session, stop);
        attempt.Warnings.AddRange(keyed is null ? merged!.Warnings : session.Warnings);
        if (keyed is { KeepsEvents: true })
        {
            attempt.Warnings.Add("The stream keeps each event in memory. To free them, use KEEP, or watermarks with windows or time bounds."
                + (keyed.Copies.Count > 0 && create.Options.WaitsForRows ? $" {RowPlan.WithoutWaiting}" : ""));
        }

        if (fixedCopies.Count > 0)
        {
            attempt.Warnings.Add($"The stream can neither follow {KeyedCopies.NamesOf(fixedCopies)} nor wait for a row, "
                + $"so it is blocked when those rows change. {RowPlan.WithoutWaiting}");
        }

        // A plan that keeps rows checks KEY while it runs.
        var result = merged is not null ? ResultShape.Of(merged) : new(keyed!.Columns, !keyed.Plan.Changes, !keyed.Plan.Changes, []);
        if (create.Keep is not null && !result.IsAppendOnly && !Array.Exists(keyed!.Plan.Tables, table => table.Expiry >= RowExpiry.Forget))
            throw new SqlFailedException("KEEP limits events, their keys and final rows, but the rows of this result change. Remove KEEP.");

        if (create is { Keep.Ticks: 0, Sink: null, DeadLetters: null } && (keyed?.Plan.IsAppendOnly ?? merged!.Final is null))
            throw new SqlFailedException("With KEEP NOTHING and no sink, the stream would discard every row. Add INTO, or remove KEEP.");

        var sink = create.Sink is null ? null : SinkCheck.Fit(create.Sink, result, attempt.Warnings);
        foreach (var source in sink is null ? [] : sources)
            await sinks.RunAsync(sink!, source.Source, attempt, stop);

        return new(PlanAsync, keyed is null ? null : RowPipelines.Warning(keyed));

        async Task<StreamPlan> PlanAsync(StreamSink<DeadLetter>? letters)
        {
            if (sink?.Kind == SqlSinkKind.KeyedTable)
            {
                var fields = TableFields.Of(sink.Columns, declares: true);
                var schema = TableRecords.SchemaFor(typeof(string[]), sink.PartitionBy, null, fields);
                await tables.CreateAsync(sink.Name, schema, create.Options.DeletionVectors, stop);
            }

            var plan = keyed is null
                ? await pipelines.PlanAsync(create.Name, sources[0].Source, merged!, sink, letters, create.Keep, stop)
                : await rows.PlanAsync(create.Name, keyed, create.Query.Folder, sink, letters, create.Keep, stop);
            var types = result.Columns.Where(one => one.SourceType is not null).ToDictionary(one => one.Name, one => one.SourceType!);
            return plan with { SourceTypes = types.Count == 0 ? null : types };
        }
    }

    /// <summary>Returns the plans, of which the keyed one runs if there is one, and the tables whose change blocks it.</summary>
    private async Task<(ContinuousPlan? Merged, RowQuery? Keyed, IReadOnlyList<JoinedTable> Fixed)> ChoosePlanAsync(
        CreateStream create, List<FollowedSource> sources, PlanningSession session, CancellationToken stop)
    {
        var merged = sources is [{ HasEvents: true } only] ? await TryPlanMergingAsync(create, only, stop) : null;
        var waits = create.Options.WaitsForRows;
        if (merged is not null && (!waits || await SufficesAsync(merged)))
            return (merged, null, []);

        try
        {
            var keys = create.Sink is { TakesRemovals: true, ChangeColumn: null } ? create.Sink.Keys : [];
            var later = !waits ? LaterRows.Ignored : merged is { IsAppendOnly: false } ? LaterRows.Followed : LaterRows.Awaited;
            var keyed = await RowPlanner.PlanAsync(session, create.Query.Text, sources, keys, create.Keep > TimeSpan.Zero, later);
            if (merged is null || keyed.Fixed.Count < keyed.Copies.Count)
                return (merged, keyed, keyed.Fixed);
        }
        catch (TableException e) when (merged is not null && Refusal.Is(e))
        {
            // The merging plan is right for as long as its tables stay the same.
        }

        return (merged, null, [.. merged.Tables.Where(table => table.IsReadBy(merged.Partial))]);

        Task<bool> SufficesAsync(ContinuousPlan plan) =>
            UnmatchedEvents.SufficeAsync(plan, sources[0].Columns, new PlanningSession(workers, newBinder, plan.Folder, stop));
    }

    /// <summary>Returns null if the query's partial results cannot be merged, or KEEP has to remove their keys.</summary>
    private async Task<ContinuousPlan?> TryPlanMergingAsync(CreateStream create, FollowedSource source, CancellationToken stop)
    {
        try
        {
            IReadOnlyList<ResultColumn> given = source.Columns;
            var plan = await planner.PlanAsync(create.Query, FollowCall.Functions, _ => Task.FromResult(given), stop);
            return create.Keep is null || plan.IsAppendOnly ? plan : null;
        }
        catch (TableException e) when (Refusal.Is(e))
        {
            return null;
        }
    }
}
