using System.Text.Json;
using Cluster.Security;
using Cluster.Silo.Security;
using Cluster.Silo.Sql.Statements;
using Cluster.Silo.Streams.Hosting;
using Cluster.Silo.Streams.Mirrors;
using Cluster.Sql;
using Cluster.Streams;
using Cluster.Streams.Pipelines;
using Cluster.Streams.Protocol;

namespace Cluster.Silo.Streams.Sql.Statements;

/// <inheritdoc cref="IStreamStatements"/>
internal sealed class StreamStatements(
    StreamCatalog catalog, StreamCreation creation, TableRefresh refresh, MirrorStatements mirrors, StreamFinder finder, WriteRules rules,
    IGrainFactory grains) : IStreamStatements
{
    public async Task<SqlStatementResult> RunAsync(StatementAttempt attempt, CancellationToken stop)
    {
        var order = StreamParser.Parse(attempt.Order.Question);

        // A statement requires the same permission as the equivalent API call.
        var call = order switch
        {
            DropStream => nameof(IStreamGrain.ForgetAsync),
            StopStream => nameof(IStreamGrain.StopAsync),
            SkipEvent => nameof(IStreamGrain.SkipAsync),
            _ => nameof(IStreamGrain.StartAsync),
        };
        rules.CheckCall(attempt.Program, GuardedCall.Find(typeof(IStreamGrain).FullName!, call)!);
        var message = order is CreateStream create ? await creation.RunAsync(create, attempt, stop)
            : await catalog.FindAsync(order.Name, stop) is { } plan ? await ChangeAsync(order, plan, attempt, stop)
            : order is DropStream { MayBeAbsent: true } ? $"There is no stream {order.Name}."
            : throw Missing(order.Name);
        return new SqlStatementResult { Message = message };
    }

    public async Task<SqlQuery> ListAsync(CancellationToken stop)
    {
        var streams = await finder.RepeatAsync(() => new ClusterStreams(grains).ListAsync(stop), stop);
        var rows = JsonSerializer.Serialize(streams.Select(stream => new
        {
            name = stream.Name,
            state = $"{stream.State}".ToLowerInvariant(),
            events = stream.Events,
            late = stream.Late,
            set_aside = stream.SetAside,
            problem = stream.Problem,
            progress = stream.Progress,
            warnings = stream.Warnings.Count == 0 ? null : string.Join(' ', stream.Warnings),
            statement = stream.Query,
        }));
        return $"""
            SELECT unnest({rows}::JSON::STRUCT(
                name VARCHAR, state VARCHAR, events BIGINT, late BIGINT, set_aside BIGINT, problem VARCHAR, warnings VARCHAR,
                statement VARCHAR, progress VARCHAR)[], recursive := true)
            """;
    }

    public async Task ThrowIfStreamAsync(string name, CancellationToken stop)
    {
        if (await catalog.FindAsync(name, stop) is { Sql: not null } stream)
            throw new SqlFailedException($"{stream.Name} is a stream. Choose another name, or remove it with DROP STREAM.");
    }

    private static SqlFailedException Missing(string name) => new($"There is no stream {name}. SHOW STREAMS lists the streams.");

    private async Task<string> ChangeAsync(StreamOrder order, StreamPlan plan, StatementAttempt attempt, CancellationToken stop)
    {
        if (order is RefreshTables { Tables: [] } && MirrorPlan.Find(plan) is null)
            return await refresh.RunAsync(plan, attempt, stop);

        if (order is RefreshTables or AddCopies or RemoveCopies)
            return await mirrors.RunAsync(order, plan, attempt, stop);

        var (name, grain) = (plan.Name, grains.GetGrain<IStreamGrain>(plan.Name));
        if (order is StartStream or StopWaiting && plan.Sql is null)
            throw new SqlFailedException($"A program started the stream {name}. Change or resume it with StartAsync from that program.");

        // A second attempt could drop a new stream of the same name, or skip a second event.
        await attempt.WaitForPermitAsync(isIdempotent: order is StartStream or StopStream or StopWaiting, stop);
        switch (order)
        {
            case StartStream:
                return await finder.RepeatAsync(() => grain.ResumeAsync(plan.Life, stop), stop)
                    ? $"The stream {name} is running."
                    : throw Missing(name);
            case StopStream:
                await UntilAsync(() => grain.StopAsync(null, stop));
                return $"The stream {name} is stopped.";
            case StopWaiting:
                var next = plan with { IgnoresLaterRows = true, Revision = attempt.Id };
                return await finder.RepeatAsync(() => grain.ReviseAsync(plan.Revision, next, stop), stop)
                    ? $"The stream {name} no longer waits for rows of its tables. It drops the events that were waiting."
                    : throw new SqlFailedException($"Another statement changed or dropped the stream {name} at the same time. Try again.");
            case SkipEvent:
                return await grain.SkipAsync(null, stop) is { } letter
                    ? $"Skipped {BadEvents.Describe(letter)}"
                    : throw new SqlFailedException($"No event blocks the stream {name}, so there is nothing to skip.");
            default:
                await UntilAsync(() => grain.DropAsync(plan.Life, stop));
                return $"Dropped the stream {name}.";
        }

        // Each call waits for a while.
        async Task UntilAsync(Func<Task<bool>> isDone)
        {
            while (!await finder.RepeatAsync(isDone, stop))
                stop.ThrowIfCancellationRequested();
        }
    }
}
