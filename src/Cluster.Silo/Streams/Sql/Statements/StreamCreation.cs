using Cluster.Formats;
using Cluster.Silo.Files;
using Cluster.Silo.Sql.Planning;
using Cluster.Silo.Sql.Statements;
using Cluster.Silo.Streams.Hosting;
using Cluster.Silo.Streams.Sql.Sinks;
using Cluster.Silo.Streams.Sql.Sources;
using Cluster.Sql;
using Cluster.Sql.Protocol;
using Cluster.Streams;
using Cluster.Streams.Protocol;
using Npgsql;

namespace Cluster.Silo.Streams.Sql.Statements;

/// <summary>Runs CREATE STREAM. The stream's life is the statement's ID, by which a repeated attempt recognizes it.</summary>
internal sealed class StreamCreation(
    StreamCatalog catalog, SourceColumns sources, StreamPlanner planner, SinkCheck sinks, SqlPipelines pipelines, StreamFinder finder,
    IGrainFactory grains, TimeProvider time)
{
    private static readonly SqlField[] LetterColumns =
        [new(nameof(DeadLetter.Event), "VARCHAR"), new(nameof(DeadLetter.Place), "VARCHAR"), new(nameof(DeadLetter.Error), "VARCHAR")];

    public async Task<string> RunAsync(CreateStream create, StatementAttempt attempt, CancellationToken stop)
    {
        if (await catalog.FindAsync(create.Name, stop) is { } existing)
            return Outcome(existing, "");

        await catalog.ThrowIfClashAsync(create, stop);
        var copiedAt = time.GetUtcNow();
        (SqlSource, ContinuousPlan, SqlSink?) prepared;
        try
        {
            prepared = await RefusingAsync(PrepareAsync(create, attempt, stop));
        }
        catch (Exception e) when (e is SqlFailedException or TableException)
        {
            // An earlier attempt may have created the stream meanwhile, whose file sink is then no longer empty.
            return await catalog.FindAsync(create.Name, stop) is { } created
                ? Outcome(created, "")
                : throw new SqlFailedException(InStatement(e.Message, create.Query.Text, attempt.Order.Question.Text));
        }

        var (source, query, sink) = prepared;
        await attempt.WaitForPermitAsync(isIdempotent: true, stop);
        await catalog.ThrowIfClashAsync(create, stop);
        var letters = create.DeadLetters is null ? null : SqlSinks.Typed<DeadLetter>(create.DeadLetters);
        var plan = await RefusingAsync(pipelines.PlanAsync(create.Name, source, query, sink, letters, create.Keep, stop));
        var warning = TableRefresh.Warning(create.Name, query, copiedAt);
        plan = plan with { Life = attempt.Order.Id, Revision = attempt.Id, Sql = attempt.Order.Question.Text, Warning = warning };
        var columns = string.Join(", ", source.Columns.Select(column => $"{column.Name} {column.Type}"));
        return Outcome(await StoreAsync(plan, stop), source.IsInferred ? $" It reads the columns {columns}." : "");

        string Outcome(StreamPlan stored, string note)
        {
            if (stored.Life != attempt.Order.Id)
            {
                return create.MayExist ? $"{stored.Name} already exists, and was not changed." : throw new SqlFailedException(
                    $"The stream {stored.Name} already exists. Drop it first, or choose another name. ALTER STREAM ... START resumes it.");
            }

            attempt.Warnings.AddRange(stored.Warning is null ? [] : [stored.Warning]);
            return $"Created the stream {stored.Name}.{note}";
        }
    }

    /// <summary>Makes a syntax error quote the user's statement. A character has the same position in both texts.</summary>
    private static string InStatement(string error, string query, string statement) => MarkedPlace.Find(error, query) is var (line, column)
        ? MarkedPlace.Add(MarkedPlace.Move(error, ""), statement, query.Split('\n').Take(line - 1).Sum(one => one.Length + 1) + column - 1)
        : error;

    /// <summary>Reports what sources and sinks refuse as the failure of the statement.</summary>
    private static async Task<T> RefusingAsync<T>(Task<T> step)
    {
        try
        {
            return await step;
        }
        catch (Exception e) when (e is (ClusterException and not (AccessDeniedException or SqlFailedException)) or InputException
            or NpgsqlException or MissingConnectorException)
        {
            throw new SqlFailedException(e.Message);
        }
    }

    private async Task<(SqlSource, ContinuousPlan, SqlSink?)> PrepareAsync(
        CreateStream create, StatementAttempt attempt, CancellationToken stop)
    {
        var source = await sources.FixAsync(create.Source, create.Query, () => sinks.ColumnsAsync(create.Sink, stop), attempt, stop);
        IReadOnlyList<ResultColumn> columns = [.. source.Columns.Select(column => new ResultColumn(column.Name, column.Type))];
        var plan = await planner.PlanAsync(create.Query, FollowCall.Functions, _ => Task.FromResult(columns), stop);
        attempt.Warnings.AddRange(plan.Warnings);
        if (create.Keep is not null && !plan.IsAppendOnly)
            throw new SqlFailedException("KEEP limits appended rows and closed windows, but the rows of this result change. Remove KEEP.");

        if (create is { Keep.Ticks: 0, Sink: null, DeadLetters: null } && plan.Final is null)
            throw new SqlFailedException("With KEEP NOTHING and no sink, the stream would discard every row. Add INTO, or remove KEEP.");

        var sink = create.Sink is null ? null : SinkCheck.Fit(create.Sink, plan, attempt.Warnings);
        var letters = create.DeadLetters is null ? null : create.DeadLetters with { Columns = LetterColumns };
        foreach (var target in new[] { sink, letters }.OfType<SqlSink>())
            await sinks.RunAsync(target, source, attempt, stop);

        return (source, plan, sink);
    }

    /// <summary>Creates the stream unless its name is taken, and returns the plan that has the name.</summary>
    private async Task<StreamPlan> StoreAsync(StreamPlan plan, CancellationToken stop)
    {
        try
        {
            var stored = await finder.RepeatAsync(() => grains.GetGrain<IStreamGrain>(plan.Name).CreateAsync(plan, stop), stop);
            if (stored.Revision != plan.Revision)
                await pipelines.DiscardAsync(plan);

            return stored;
        }
        catch (ArgumentException e)
        {
            await pipelines.DiscardAsync(plan);
            throw new SqlFailedException(e.Message);
        }
    }
}
