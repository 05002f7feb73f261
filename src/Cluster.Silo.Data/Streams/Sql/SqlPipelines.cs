using System.Runtime.CompilerServices;
using System.Text.Json;
using Cluster.Data.Pipelines;
using Cluster.Silo.Sql.Inputs;
using Cluster.Silo.Sql.Planning;
using Cluster.Silo.Sql.Workers;
using Cluster.Silo.Streams.Hosting;
using Cluster.Silo.Streams.Sql.Rows;
using Cluster.Sql.Protocol;
using Cluster.Streams;
using Cluster.Streams.Pipelines;
using Cluster.Streams.Protocol;

namespace Cluster.Silo.Streams.Sql;

/// <summary>Turns a planned query into an ordinary stream, and runs its steps for the stream engine.</summary>
internal sealed class SqlPipelines(
    StreamServices services, ScriptWorkers workers, RowPipelines keyed, StreamPlanner planner, QueryWorkers planning,
    Func<QueryBinder> newBinder) : ISqlMerger
{
    private readonly ConditionalWeakTable<StreamCode, ContinuousQuery> _queries = [];

    public static Node EventsOf(SqlSource source, ClosingWindows? windows) => windows is null
        ? EventNode<SqlEvent>.Of(source)
        : new SqlTimeNode(new NodeParts(
            [EventsOf(source, null)], [],
            new TimeSettings(windows.Lateness.Ticks, windows.Idle?.Ticks ?? Idleness.Never.Ticks, ContinuousQuery.Ahead).Write()));

    public static StreamPlan PlanOf<T>(string name, Node<T> rows, Node? view, StreamSink<T>? sink, StreamSink<DeadLetter>? deadLetters)
    {
        Node?[] outputs =
        [
            view,
            sink is null ? null : EventStream<T>.OutputOf(sink, new NodeParts([rows], [])),
            deadLetters is null ? null : EventStream<DeadLetter>.OutputOf(deadLetters, new NodeParts([], [])),
        ];
        return ClusterStreams.PlanOf(name, [.. outputs.OfType<Node>()], out _);
    }

    /// <summary>Describes the stream, and stores its joined tables: the plan is rewritten with each epoch, and they are large.</summary>
    /// <exception cref="ClusterException">A stream cannot keep a column of the result.</exception>
    /// <exception cref="ArgumentException">The name or the sink does not fit.</exception>
    public async Task<StreamPlan> PlanAsync(
        string name, SqlSource source, ContinuousPlan plan, StreamSink<string>? sink, StreamSink<DeadLetter>? deadLetters, TimeSpan? keep,
        CancellationToken cancellationToken)
    {
        _ = ResultLines.Select(plan.Partial, plan.Columns);
        var settings = new SqlSettings(
            name, JsonSerializer.Serialize(plan with { Tables = [.. plan.Tables.Select(table => table with { Rows = [] })] }),
            !plan.IsAppendOnly, keep, [.. plan.Tables.Select(_ => $"{Guid.NewGuid():N}.table")]);
        var rows = new SqlNode(new NodeParts([EventsOf(source, plan.Windows)], [], JsonSerializer.Serialize(settings)));
        var view = new SqlViewNode(new NodeParts([rows], [], JsonSerializer.Serialize(new ViewSettings(name, IsLatest: false))));
        var stream = PlanOf(name, rows, view, sink, deadLetters);
        foreach (var (document, table) in settings.Tables.Zip(plan.Tables))
            await services.Documents(name, cancellationToken).WriteAsync(document, table.Rows);

        return stream with { Documents = settings.Tables };
    }

    /// <summary>Deletes the joined tables of a stream that certainly was not created.</summary>
    public Task DiscardAsync(StreamPlan plan) => services.Documents(plan.Name, CancellationToken.None).DeleteAsync(plan.Documents ?? []);

    public PartInput PartOf(IStreamSource<SqlEvent> source, AssignedPart part, StreamCode code) => new SqlPartInput(
        part, new PartClocks(code, part, source.HasSharedProducers), (Node<SqlEvent>)code.Sources[part.Source], source,
        code.NodeOf(1) is RowQueryNode ? keyed.ReadingOf(code, part.Source) : stop => QueryOfAsync(code, stop), services.Time);

    public bool CanSpread(SqlSettings settings) =>
        KeyShuffle.HashOf(JsonSerializer.Deserialize<ContinuousPlan>(settings.Plan)!) is not null;

    public bool HasNewTables(StreamCode code, SqlSegment[] state) => _queries.TryGetValue(code, out var query) && query.HasNewTables(state);

    public async Task<MergedEpoch> MergeAsync(StreamCode code, SqlEpoch epoch, CancellationToken cancellationToken) =>
        await (await QueryOfAsync(code, cancellationToken)).MergeAsync(epoch, cancellationToken);

    /// <summary>Computes rows from a <see cref="SqlViewNode"/> snapshot. The rows of other views are already complete.</summary>
    public async Task<ViewRows> CompleteAsync(StreamCode code, ViewRows read, CancellationToken cancellationToken) =>
        code.Views is [SqlViewNode] ? await (await QueryOfAsync(code, cancellationToken)).ViewAsync(read.Lines, cancellationToken) : read;

    /// <inheritdoc cref="ContinuousQuery.FinishViewAsync"/>
    public async Task<ViewRows> FinishAsync(StreamCode code, List<ViewRows> shares, CancellationToken cancellationToken) =>
        await (await QueryOfAsync(code, cancellationToken)).FinishViewAsync(shares, cancellationToken);

    private async Task<ContinuousQuery> QueryOfAsync(StreamCode code, CancellationToken cancellationToken)
    {
        if (_queries.TryGetValue(code, out var known))
            return known;

        var settings = ((SqlNode)code.NodeOf(1)).Settings;
        var plan = JsonSerializer.Deserialize<ContinuousPlan>(settings.Plan)!;
        var documents = services.Documents(settings.Stream, cancellationToken);
        var tables = await Task.WhenAll(plan.Tables.Zip(settings.Tables, async (table, document) => table with
        {
            Rows = await documents.FindAsync(document) ?? throw new ClusterException(
                $"The storage no longer has a table that the stream {settings.Stream} joins. Drop the stream and create it again."),
        }));
        var hasSink = code.Outputs.Any(output => !output.TakesDeadLetters);
        var source = (SqlSource)code.Sources[0].Source;
        ResultColumn[] columns = [.. source.Columns.Select(column => new ResultColumn(column.Name, column.Type))];
        var session = new PlanningSession(planning, newBinder, plan.Folder, cancellationToken);
        var joined = planner.Follow(tables, plan.Folder, services.WatchTypes(code));
        var mayChange = code.IgnoresLaterRows || await UnmatchedEvents.SufficeAsync(plan, columns, session);
        return _queries.GetOrAdd(code, new ContinuousQuery(settings, source, plan, hasSink, workers)
        {
            Unmatched = code.IgnoresLaterRows ? null : await UnmatchedEvents.PlanAsync(plan, columns, session),
            Joined = joined,
            Fixed = mayChange ? null : new(settings.Stream, tables, joined, workers) { Fixed = [.. tables.Where(IsReadEarly)] },
        });

        bool IsReadEarly(JoinedTable table) => table.IsReadBy(plan.Partial);
    }
}
