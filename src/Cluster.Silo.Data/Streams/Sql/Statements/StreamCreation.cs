using Cluster.Formats;
using Cluster.Silo.Files;
using Cluster.Silo.Sql.Planning;
using Cluster.Silo.Sql.Statements;
using Cluster.Silo.Streams.Hosting;
using Cluster.Silo.Streams.Mirrors;
using Cluster.Silo.Streams.Outputs;
using Cluster.Silo.Streams.Sql.Sinks;
using Cluster.Silo.Streams.Sql.Sources;
using Cluster.Silo.Tables;
using Cluster.Sql;
using Cluster.Sql.Protocol;
using Cluster.Streams;
using Cluster.Streams.Protocol;
using Npgsql;

namespace Cluster.Silo.Streams.Sql.Statements;

/// <summary>Runs CREATE STREAM. The stream's life is the statement's ID, by which a repeated attempt recognizes it.</summary>
internal sealed class StreamCreation(
    StreamCatalog catalog, StreamPreparation preparation, SqlPipelines pipelines, StreamFinder finder, IGrainFactory grains,
    TableCatalog tables, DeltaTables logs, KeyedTables keyed)
{
    public async Task<string> RunAsync(CreateStream create, StatementAttempt attempt, CancellationToken stop)
    {
        if (await catalog.FindAsync(create.Name, stop) is { } existing)
            return Outcome(existing, "");

        await catalog.ThrowIfClashAsync(create, stop);
        PreparedStream prepared;
        try
        {
            prepared = await RefusingAsync(preparation.RunAsync(create, attempt, stop));
        }
        catch (Exception e) when (e is SqlFailedException or TableException)
        {
            // An earlier attempt may have created the stream meanwhile, whose file sink is then no longer empty.
            return await catalog.FindAsync(create.Name, stop) is { } created
                ? Outcome(created, "")
                : throw new SqlFailedException(InStatement(e.Message, create.Query.Text, attempt.Order.Question.Text));
        }

        await attempt.WaitForPermitAsync(isIdempotent: true, stop);
        await catalog.ThrowIfClashAsync(create, stop);
        var letters = create.DeadLetters is null ? null : SqlSinks.Typed<DeadLetter>(create.DeadLetters);
        var plan = await RefusingAsync(prepared.PlanAsync(letters)) with { Interval = create.Options.Interval };
        plan = plan with { Life = attempt.Order.Id, Revision = attempt.Id, Sql = attempt.Order.Question.Text, Warning = prepared.Warning };
        plan = await StoreAsync(plan with { IgnoresLaterRows = !create.Options.WaitsForRows }, stop);
        if (plan.Life == attempt.Order.Id)
            await OwnTablesAsync(plan, create.Sink, stop);

        return Outcome(plan, prepared.Note);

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
    public static async Task<T> RefusingAsync<T>(Task<T> step)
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

    /// <summary>Takes the tables that the stream has claimed. Drops the stream if one that was created meanwhile has taken any.</summary>
    private async Task OwnTablesAsync(StreamPlan plan, SqlSink? sink, CancellationToken stop)
    {
        var mirror = MirrorPlan.Find(plan)?.Output;
        string[] named = mirror?.Tables ?? (sink?.Kind == SqlSinkKind.KeyedTable ? [sink.Name] : []);
        foreach (var entry in named is [] && mirror is null ? [] : await tables.ListAsync(stop))
        {
            var mayBeClaimed = Array.Exists(named, name => MirrorPlan.IsSame(name, entry.Name))
                || (entry.IsManaged && mirror?.Schemas is [_, ..]);
            var table = mayBeClaimed && entry.Location is not null ? await logs.FindAsync(logs.LogOf(entry.Location), stop) : null;
            if (table is null || !CopyOwners.StreamsOf(table)[plan.Name].Contains(plan.Life))
                continue;

            try
            {
                await keyed.OwnAsync(entry.Name, new(plan.Name, 0, plan.Life), stop);
            }
            catch (TableException e)
            {
                while (!await finder.RepeatAsync(() => grains.GetGrain<IStreamGrain>(plan.Name).DropAsync(plan.Life, stop), stop))
                    stop.ThrowIfCancellationRequested();

                throw new SqlFailedException(e.Message);
            }
        }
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
