using System.Runtime.CompilerServices;
using System.Text.Json;
using Cluster.Data.Pipelines;
using Cluster.Silo.Sql.Planning;
using Cluster.Silo.Sql.Workers;
using Cluster.Silo.Streams.Hosting;
using Cluster.Streams;
using Cluster.Streams.Pipelines;
using Cluster.Streams.Protocol;

namespace Cluster.Silo.Streams.Sql;

/// <summary>Turns a planned query into an ordinary stream, and runs its steps for the stream engine.</summary>
internal sealed class SqlPipelines(StreamServices services, ScriptWorkers workers) : ISqlMerger
{
    private readonly ConditionalWeakTable<StreamCode, ContinuousQuery> _queries = [];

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
        Node events = EventNode<SqlEvent>.Of(source);
        if (plan.Windows is { } windows)
        {
            var time = new TimeSettings(windows.Lateness.Ticks, windows.Idle?.Ticks ?? Idleness.Never.Ticks, ContinuousQuery.Ahead);
            events = new SqlTimeNode(new NodeParts([events], [], time.Write()));
        }

        var rows = new NodeParts([new SqlNode(new NodeParts([events], [], JsonSerializer.Serialize(settings)))], []);
        Node?[] outputs =
        [
            new SqlViewNode(rows with { Settings = JsonSerializer.Serialize(new ViewSettings(name, IsLatest: false)) }),
            sink is null ? null : EventStream<string>.OutputOf(sink, rows),
            deadLetters is null ? null : EventStream<DeadLetter>.OutputOf(deadLetters, new NodeParts([], [])),
        ];
        var stream = ClusterStreams.PlanOf(name, [.. outputs.OfType<Node>()], out _);
        foreach (var (document, table) in settings.Tables.Zip(plan.Tables))
            await services.Documents(name, cancellationToken).WriteAsync(document, table.Rows);

        return stream with { Documents = settings.Tables };
    }

    /// <summary>Deletes the joined tables of a stream that certainly was not created.</summary>
    public Task DiscardAsync(StreamPlan plan) => services.Documents(plan.Name, CancellationToken.None).DeleteAsync(plan.Documents ?? []);

    public PartInput PartOf(IStreamSource<SqlEvent> source, AssignedPart part, StreamCode code) => new SqlPartInput(
        part, new PartClocks(code, part, source.HasSharedProducers), (Node<SqlEvent>)code.Sources[0], source,
        stop => QueryOfAsync(code, stop), services.Time);

    public bool CanSpread(SqlSettings settings) =>
        KeyShuffle.HashOf(JsonSerializer.Deserialize<ContinuousPlan>(settings.Plan)!) is not null;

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
        return _queries.GetOrAdd(
            code, new ContinuousQuery(settings, (SqlSource)code.Sources[0].Source, plan with { Tables = tables }, hasSink, workers));
    }
}
