using System.Linq.Expressions;
using System.Runtime.CompilerServices;
using System.Text.Json;
using Cluster.Silo.Compute;
using Cluster.Silo.Files.Records;
using Cluster.Silo.Migrations;
using Cluster.Silo.Streams.Inputs.Files;
using Cluster.Silo.Streams.Outputs;
using Cluster.Silo.Streams.Sql.Sources;
using Cluster.Streams;
using Cluster.Streams.Pipelines;
using Cluster.Streams.Protocol;

namespace Cluster.Silo.Streams.Hosting;

/// <summary>What needs a stream's code outside its runs. Call it through <see cref="RunAsync"/>.</summary>
internal sealed class StreamCodeCalls(StreamServices services, StreamFinder finder, TableOutputCheck tables)
{
    private const int LargestEvent = 1 << 20;

    /// <summary>Kept only as long as the stream's code is, since they hold its types.</summary>
    private static readonly ConditionalWeakTable<IEventNode, Action<byte[]>> Checks = [];

    public static CodeWork WorkOf(StreamPlan plan) => new("stream", plan.Name, plan.Assembly) { Revision = plan.Revision };

    /// <summary>Makes a call in the process that may run the stream's code.</summary>
    /// <exception cref="ClusterException">The code has ended that process.</exception>
    public static async Task<T> RunAsync<T>(
        CodeWorkers workers, StreamPlan plan, Expression<Func<StreamCodeCalls, Task<T>>> call, CancellationToken cancellationToken)
    {
        try
        {
            return await workers.RunAsync(WorkOf(plan), call, cancellationToken);
        }
        catch (WorkerLostException e)
        {
            throw new ClusterException(e.Message);
        }
    }

    /// <summary>Verifies that this silo can run a stream. <paramref name="before"/> is its plan so far, or null.</summary>
    public async Task<bool> CheckAsync(StreamPlan plan, StreamPlan? before, CancellationToken cancellationToken)
    {
        await LeaveScheduler();
        var (code, connections) = (await services.LoadAsync(plan), services.Connections(plan));
        FileLoops.ThrowIfOutputIsRead(code.Sources.Select(source => source.Source), code.Outputs.Select(output => output.Sink));
        await services.CheckCallsAsync(code, cancellationToken);
        await TableSources.ThrowIfMissingAsync(code, connections, cancellationToken);
        foreach (var source in code.Sources)
            source.Open(connections);

        foreach (var (number, output) in code.Outputs.Index())
            await output.Open(connections, number).DisposeAsync();

        await tables.RunAsync(code, connections, plan, before, cancellationToken);
        return true;
    }

    /// <summary>Describes the types of a plan that a version up to 0.3 stored, from the build that it names.</summary>
    public async Task<StreamPlan> DescribeAsync(StreamPlan plan)
    {
        await LeaveScheduler();
        return StreamPlanMigration.Describe(plan, await services.CodeOfAsync(plan));
    }

    /// <exception cref="ArgumentException">An event does not fit the input.</exception>
    public async Task<bool> CheckEventsAsync(StreamPlan plan, int number, byte[][] events)
    {
        await LeaveScheduler();
        var code = await services.CodeOfAsync(plan);
        var check = Checks.GetValue(code.Sources[number], CheckOf);
        foreach (var (i, content) in events.Index())
        {
            try
            {
                check(content.Length <= LargestEvent
                    ? content
                    : throw new JsonException($"It has more than {LargestEvent >> 20} MiB. Push a reference to what is large."));
            }
            catch (JsonException e)
            {
                throw new ArgumentException($"Event {i + 1} does not fit the stream {plan.Name}, so no event was accepted. {e.Message}");
            }
        }

        return true;
    }

    /// <summary>Loads the state of one silo at a time. Returns null if the stream has advanced and deleted a document.</summary>
    public async Task<List<ViewRows>?> ReadStoredAsync(StreamLocation stream, int view, CancellationToken cancellationToken)
    {
        await LeaveScheduler();
        var (code, documents) = (await services.CodeOfAsync(stream.Plan), services.Documents(stream.Plan.Name, cancellationToken));
        List<ViewRows> parts = [await RowsAsync([])];
        foreach (var (stored, task) in stream.State.SelectMany(_ => code.TasksOfView(view), ValueTuple.Create))
        {
            var state = KeyedState.Of(code.NodeOf(task), stream.Epoch);
            try
            {
                var closed = stream.Closed ?? new Watermarks(stream.Watermark, null);
                await StoredSections.LoadAsync(documents, stored, [(code.StateSlots[task - 1], state)], [.. stored.Groups], closed);
            }
            catch (InvalidOperationException)
            {
                if ((await finder.LocateAsync(stream.Plan.Name, cancellationToken))?.Epoch == stream.Epoch)
                    throw;

                return null;
            }

            parts.Add(await RowsAsync([(task, state.Snapshot(null))]));
        }

        return parts;

        Task<ViewRows> RowsAsync((int, byte[])[] snapshots) =>
            services.SqlPipelines.CompleteAsync(code, code.Views[view].Read(code, snapshots), cancellationToken);
    }

    /// <summary>The user's code may be slow, and must not hold up the caller's other calls.</summary>
    private static ConfiguredTaskAwaitable LeaveScheduler() => Task.CompletedTask.ConfigureAwait(ConfigureAwaitOptions.ForceYielding);

    private static Action<byte[]> CheckOf(IEventNode node)
    {
        if (node.Source is SqlSource followed)
        {
            var columns = new RecordCheck(followed.Columns);
            return json => columns.Parse(json);
        }

        var record = new JsonRecord(node.EventType, JsonOrigin.Push);
        return json => record.Check(json);
    }
}
