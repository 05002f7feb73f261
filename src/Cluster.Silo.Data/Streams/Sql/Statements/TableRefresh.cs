using System.Text.Json;
using Cluster.Silo.Sql.Planning;
using Cluster.Silo.Sql.Statements;
using Cluster.Silo.Streams.Hosting;
using Cluster.Silo.Streams.Sql.Rows;
using Cluster.Sql;
using Cluster.Streams;
using Cluster.Streams.Pipelines;
using Cluster.Streams.Protocol;

namespace Cluster.Silo.Streams.Sql.Statements;

/// <summary>Runs ALTER STREAM ... REFRESH. The stream continues from its last epoch, with new copies of the tables that it joins.</summary>
internal sealed class TableRefresh(
    StreamPlanner planner, SqlPipelines pipelines, RowPipelines keyed, StreamServices services, StreamFinder finder, IGrainFactory grains)
{
    public async Task<string> RunAsync(StreamPlan stream, StatementAttempt attempt, CancellationToken stop)
    {
        var code = stream.Sql is null ? null : await services.CodeOfAsync(stream);
        if (code is { HasTables: true } && stream.Documents is [_, ..])
        {
            await keyed.CurrentTablesAsync(stream, stop);
            return await keyed.FindChangeAsync(code, stop) is { } problem
                ? throw new SqlFailedException(problem)
                : $"The stream {stream.Name} follows its tables by itself.";
        }

        if (code is not { HasTables: false } || code.NodeOf(1) is not SqlNode { Settings: { Tables.Length: > 0 } settings })
            throw new SqlFailedException($"The stream {stream.Name} joins no copy of a table or file, so there is nothing to refresh.");

        var query = await planner.RefreshAsync(JsonSerializer.Deserialize<ContinuousPlan>(settings.Plan)!, stop);
        attempt.Warnings.AddRange(query.Warnings);
        await attempt.WaitForPermitAsync(isIdempotent: true, stop);
        var sinks = code.Outputs.Select(output => output.Sink).ToList();
        var fresh = await pipelines.PlanAsync(
            stream.Name, (SqlSource)code.Sources[0].Source, query, sinks.OfType<StreamSink<string>>().SingleOrDefault(),
            sinks.OfType<StreamSink<DeadLetter>>().SingleOrDefault(), settings.Keep, stop);
        var next = stream with
        {
            Pipeline = fresh.Pipeline,
            Revision = attempt.Id,

            // A read of the view may still need the old copies, so they stay until the next refresh.
            Documents = [.. fresh.Documents!, .. settings.Tables],
        };
        if (await finder.RepeatAsync(() => grains.GetGrain<IStreamGrain>(stream.Name).ReviseAsync(stream.Revision, next, stop), stop))
        {
            return $"The stream {stream.Name} now joins the current rows of {Origins(query.Tables)}. "
                + "Events that it has joined stay as they are.";
        }

        await pipelines.DiscardAsync(fresh);
        throw new SqlFailedException($"Another statement refreshed or dropped the stream {stream.Name} at the same time. Try again.");
    }

    private static string Origins(IEnumerable<JoinedTable> tables) =>
        string.Join(", ", tables.SelectMany(table => table.Origins).Distinct());
}
