using Cluster.Data.Pipelines;
using Cluster.Streams.Protocol;

namespace Cluster.Streams.Pipelines;

/// <summary>Connects what one task of a stream does: from its sources, or the windows that have closed, to the pairs and results that it puts out. For one thread at a time.</summary>
internal sealed class StreamFlow : Flow
{
    private static readonly List<TimeWindow> WithoutWindow = [TimeWindow.Forever];
    private readonly StreamCode _code;
    private readonly int _task;
    private readonly Dictionary<IEventNode, object> _receivers = new(ReferenceEqualityComparer.Instance);
    private readonly List<Func<Draining>> _drainings = [];
    private readonly List<EdgeOutput> _edges = [];
    private readonly List<(int Output, RowWriter Written)> _outputs = [];

    /// <summary>A flow that serves a view and nothing else: the view connects itself.</summary>
    public StreamFlow(StreamCode code, int task, Action<StreamFlow>? connect)
    {
        _code = code;
        _task = task;
        Origin = (byte)task;
        connect?.Invoke(this);
    }

    public StreamFlow(StreamCode code, int task)
        : this(code, task, null)
    {
        foreach (var edge in code.Edges.Where(edge => edge.From == task))
        {
            var output = new EdgeOutput(this, edge, code.NodeOf(edge.To));
            _edges.Add(output);
            code.NodeOf(edge.To).Feed(this, output);
        }

        for (var i = 0; i < code.Outputs.Count; i++)
        {
            if (code.IsIn((Node)code.Outputs[i], task))
            {
                var written = new RowWriter();
                _outputs.Add((i, written));
                code.Outputs[i].Feed(this, written);
            }
        }
    }

    /// <summary>The pairs for the tasks that come next.</summary>
    public IReadOnlyList<EdgeOutput> Edges => _edges;

    /// <summary>Whether an operator or a sink takes the task's items. Views read the state when they are asked.</summary>
    public bool IsDrained => _drainings.Count > 0;

    /// <summary>The size of the results that wait for the end of the epoch.</summary>
    public long ResultBytes => _outputs.Sum(output => (long)output.Written.Length);

    /// <summary>The part of a source that is being read, in task 0.</summary>
    public PartInput? Part { get; set; }

    /// <summary>The windows up to here have closed.</summary>
    public long Watermark { get; set; }

    /// <summary>Windows that end here or before take no more events. It follows from the order of a part's events, so it is the same when these are read again.</summary>
    public long Clock => Math.Max(Watermark, Part?.Clock ?? 0);

    /// <summary>The time of the item at work, in ticks.</summary>
    public long Time { get; private set; }

    public DateTimeKind Kind { get; private set; }

    /// <summary>The windows of the item at work.</summary>
    public List<TimeWindow> Windows { get; set; } = WithoutWindow;

    /// <summary>How many events came too late for all their windows since the last epoch.</summary>
    public long Late { get; set; }

    public override void Connect<T>(Node<T> node, Receiver<T> next)
    {
        if (node is not GatheringNode<T> gathering)
        {
            node.Connect(this, next);
        }
        else if (_code.IsIn(node, _task))
        {
            _drainings.Add(() => gathering.Drain(this, next));
        }
    }

    public override void Read<T>(SourceNode<T> source, Receiver<T> next) =>
        throw new NotSupportedException("A stream reads no datasets of files.");

    public void Read<T>(EventNode<T> source, Receiver<T> next)
    {
        if (_task == 0)
        {
            ReceiversOf(source).Add(next);
        }
    }

    /// <summary>What takes the events of a source.</summary>
    public List<Receiver<T>> ReceiversOf<T>(EventNode<T> source)
    {
        if (!_receivers.TryGetValue(source, out var receivers))
        {
            _receivers.Add(source, receivers = new List<Receiver<T>>());
        }

        return (List<Receiver<T>>)receivers;
    }

    public void SetTime(long ticks, DateTimeKind kind, long lateness)
    {
        Time = ticks;
        Kind = kind;
        Part?.Advance(ticks, lateness);
    }

    /// <summary>Makes items of a block of pairs from the task's state, and hands them on.</summary>
    public void Drain(byte[] pairs)
    {
        List<Draining> drainings = [];
        for (var pair = new PairBlockReader(pairs); pair.MoveNext();)
        {
            if (pair.BeginsWindow)
            {
                drainings.ForEach(draining => draining.Complete());
                Windows = [pair.Window with { Merges = false }];
                (Time, Kind) = (pair.Window.End - 1, pair.Window.Kind);
                drainings = _drainings.ConvertAll(drain => drain());
            }

            foreach (var draining in drainings)
            {
                draining.Take(pair.Key, pair.Value);
            }
        }

        drainings.ForEach(draining => draining.Complete());
        Windows = WithoutWindow;
    }

    /// <summary>Writes what tells a result from others. What is newer than another has the same place; results that come straight from events have none.</summary>
    public void WritePlace(RowWriter to)
    {
        if (_task > 0)
        {
            Windows[0].Write(to);
            WritePosition(to);
        }
    }

    /// <summary>Gives the results written since the last call, by their outputs.</summary>
    public void TakeResults(IDictionary<int, List<byte[]>> into)
    {
        foreach (var (output, written) in _outputs.Where(output => output.Written.Length > 0))
        {
            if (!into.TryGetValue(output, out var parts))
            {
                into.Add(output, parts = []);
            }

            parts.Add(written.Written.ToArray());
            written.Length = 0;
        }
    }
}
