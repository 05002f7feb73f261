using Cluster.Data.Pipelines;
using Cluster.Streams;
using Cluster.Streams.Pipelines;
using Cluster.Streams.Protocol;

namespace Cluster.Silo.Streams.Driving;

/// <summary>A stream's operators with their statistics. Only the driver updates it; any thread may call <see cref="Describe"/>.</summary>
internal sealed class StreamGraph
{
    /// <summary>After this time, the last epoch's figures no longer describe the stream.</summary>
    private static readonly TimeSpan Overdue = TimeSpan.FromSeconds(5);

    private readonly StreamCode _code;
    private readonly StreamSinks _sinks;
    private readonly TimeProvider _time;
    private readonly ReadingMeter[] _sinkMeters;
    private readonly List<int> _stages = [];

    // The counts of the sources, followed by those of the stages. The sinks keep their own counts.
    private readonly long[] _counts;
    private IReadOnlyList<EpochReport> _committed = [];
    private StreamOperator[] _lastEpoch;
    private bool _isEnding;
    private long _endedAt;

    public StreamGraph(StreamCode code, StreamSinks sinks, TimeProvider time)
    {
        (_code, _sinks, _time, _endedAt) = (code, sinks, time, time.GetTimestamp());
        _sinkMeters = [.. code.Outputs.Select(_ => new ReadingMeter(() => time.GetUtcNow().UtcTicks))];
        Enumerable.Range(1, code.Tasks - 1).ToList().ForEach(AddStage);
        List<Node> origins = [.. code.Sources.Cast<Node>(), .. _stages.Select(code.NodeOf).Cast<Node>()];
        _counts = new long[origins.Count];
        _lastEpoch = [.. origins.Concat(code.Outputs.Cast<Node>()).Concat(code.Views.Cast<Node>()).Select(node => new StreamOperator
        {
            Kind = KindOf(node),
            Name = NameOf(node),
            Inputs = node.Parts.Inputs.SelectMany(OriginsOf).Distinct().Select(origin => origins.IndexOf(origin)).ToArray(),
        })];
    }

    /// <summary>Counts the items of a committed epoch. A second call with the same reports does nothing.</summary>
    public void Commit(IReadOnlyList<EpochReport> reports)
    {
        if (reports.Count == 0 || ReferenceEquals(reports, _committed))
            return;

        (_committed, _isEnding) = (reports, true);
        for (var index = 0; index < _counts.Length; index++)
            _counts[index] += reports.Sum(report => ItemsOf(index, report));
    }

    public void NoteSink(int output, bool isAwaited) => _sinkMeters[output].Note(isAwaited);

    /// <summary>Computes the rates of a published epoch. A second call with the same reports does nothing.</summary>
    public void EndEpoch(IReadOnlyList<EpochReport> reports)
    {
        Commit(reports);
        if (_isEnding)
        {
            Array.ForEach(_sinkMeters, meter => meter.EndEpoch());
            (_lastEpoch, _endedAt, _isEnding) = ([.. _lastEpoch.Select(Measure)], _time.GetTimestamp(), false);
        }
    }

    /// <summary>Returns the operators with their current statistics.</summary>
    /// <param name="awaited">The tasks that silos have named as the reason for an overdue epoch.</param>
    public StreamOperator[] Describe(int[] awaited)
    {
        var isOverdue = awaited.Length > 0 || _time.GetElapsedTime(_endedAt) > Overdue;
        return [.. _lastEpoch.Select((node, index) => node.Kind == StreamOperatorKind.View ? node : node with
        {
            Count = node.Kind == StreamOperatorKind.Sink ? _sinks.Counts[OutputOf(index)] : _counts[index],
            PerSecond = isOverdue ? null : node.PerSecond,
            BackPressure = node.Kind switch
            {
                StreamOperatorKind.Stage when isOverdue => awaited.Contains(TaskOf(index)) ? 1 : 0,
                StreamOperatorKind.Sink when isOverdue => _sinkMeters[OutputOf(index)].IsBlocked ? 1 : 0,
                _ => node.BackPressure,
            },
        })];
    }

    private static StreamOperatorKind KindOf(Node node) => node switch
    {
        IEventNode => StreamOperatorKind.Source,
        IOutputNode => StreamOperatorKind.Sink,
        IViewNode => StreamOperatorKind.View,
        _ => StreamOperatorKind.Stage,
    };

    private static string NameOf(Node node) => node switch
    {
        IEventNode { Source: SqlSource source } => $"{source.Kind} {source.Name}",
        IOutputNode { Sink: SqlSink sink } => $"{sink.Kind} {sink.Name}",
        IEventNode { Source: PostgresTables { Tables: [] } source } => $"Postgres {source.Database}",
        IEventNode { Source: PostgresTables source } => $"Postgres {string.Join(", ", source.Tables.Select(table => table.Name))}",
        IOutputNode { Sink: MirrorOutput sink } =>
            $"Table {string.Join(", ", sink.Tables.Concat(sink.Schemas.Select(name => $"{name}.*")))}",
        IViewNode view => view.Settings.Name,
        _ => StreamPieces.TitleOf(node),
    };

    /// <summary>Lists a task after those that feed it. The late events of sessions can go to a task with a lower number.</summary>
    private void AddStage(int task)
    {
        if (task > 0 && !_stages.Contains(task))
        {
            _code.Edges.Where(edge => edge.To == task).ToList().ForEach(edge => AddStage(edge.From));
            _stages.Add(task);
        }
    }

    private IEnumerable<Node> OriginsOf(Node node) => node switch
    {
        IEventNode or IGatheringNode => [node],
        IWindowNode { Settings.IsLate: true } when _code.LatenessTaskOf(node) is { } judge => [(Node)_code.NodeOf(judge)],
        _ => node.Parts.Inputs.SelectMany(OriginsOf),
    };

    private StreamOperator Measure(StreamOperator before, int index) => before.Kind switch
    {
        StreamOperatorKind.View => before,
        StreamOperatorKind.Sink => before with
        {
            Count = _sinks.Counts[OutputOf(index)],
            PerSecond = _committed[0].Reading.PerSecond(_sinks.Counts[OutputOf(index)] - (before.Count ?? 0)),
            BackPressure = _sinkMeters[OutputOf(index)].Last.BackPressure,
        },
        _ => before with
        {
            PerSecond = _committed.Sum(report => report.Reading.PerSecond(ItemsOf(index, report))),
            BackPressure = TaskOf(index) > 0 ? _committed.Max(report => report.Stages[TaskOf(index)].BackPressure) : null,
        },
    };

    private long ItemsOf(int index, EpochReport report) =>
        TaskOf(index) > 0 ? report.Stages[TaskOf(index)].Items : report.SourceEvents[index];

    private int TaskOf(int index) => index < _code.Sources.Count ? 0 : _stages[index - _code.Sources.Count];

    private int OutputOf(int index) => index - _counts.Length;
}
