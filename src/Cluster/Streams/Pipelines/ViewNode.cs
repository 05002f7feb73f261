using System.Globalization;
using System.Text.Json;
using Cluster.Data;
using Cluster.Data.Pipelines;
using Cluster.Streams.Protocol;

namespace Cluster.Streams.Pipelines;

/// <summary>The arguments of <see cref="EventStream{T}.ToView"/>.</summary>
internal sealed record ViewSettings(string Name, bool IsLatest);

/// <summary>A view. It stores nothing: each read computes its rows from the state of the upstream operators.</summary>
internal interface IViewNode
{
    ViewSettings Settings { get; }

    /// <summary>Computes the rows from snapshots of the view's tasks.</summary>
    /// <exception cref="ClusterException">The view is too large, or one of its functions threw.</exception>
    ViewRows Read(StreamCode code, IEnumerable<(int Task, byte[] Pairs)> states);
}

/// <inheritdoc cref="IViewNode"/>
internal sealed class ViewNode<T>(NodeParts parts) : Node<T>(parts), IViewNode
{
    private readonly Lazy<ViewFormat<T>> _format = new();

    public ViewSettings Settings { get; } = JsonSerializer.Deserialize<ViewSettings>(parts.Settings!)!;

    /// <summary>A view of running groups shows their state. Other items get an operator that keeps them.</summary>
    public static ViewNode<T> Of(Node<T> items, ViewSettings settings, TimeSpan? keep)
    {
        var running = Origins(items).Select(ChangingResults.Changes).Distinct().ToList();
        if (running.Count > 1)
        {
            throw new InvalidOperationException(
                $"The view {settings.Name} would mix running groups with other rows. Make two views, and combine them in SQL.");
        }

        if (keep is not null && (running[0] || !EventTime.IsKnown(items)))
        {
            throw new InvalidOperationException(
                $"The rows of the view {settings.Name} have no time to expire by. Leave 'keep' out, or use WithTime and windows before.");
        }

        var rows = running[0] ? items : new KeptRowsNode<T>(new NodeParts([items], [], keep?.Ticks.ToString(CultureInfo.InvariantCulture)));
        return new(new NodeParts([rows], [], JsonSerializer.Serialize(settings)));
    }

    public override void Connect(Flow flow, Receiver<T> next) => throw new NotSupportedException("Nothing follows a view.");

    public ViewRows Read(StreamCode code, IEnumerable<(int Task, byte[] Pairs)> states)
    {
        using var culture = new CultureScope(code.Culture);
        var lines = new RowWriter();
        try
        {
            foreach (var (task, pairs) in states)
                new StreamFlow(code, task, flow => flow.Connect(Input<T>(), new Writing(Settings.Name, _format.Value, lines))).Drain(pairs);

            return new ViewRows(_format.Value.Columns, lines.Written.ToArray());
        }
        catch (Exception e) when (e is not ClusterException)
        {
            // The reader may not know the exception's type.
            throw new ClusterException($"A function of the view {Settings.Name} threw {e.GetType().Name}: {e.Message}");
        }
    }

    private static IEnumerable<Node> Origins(Node node) =>
        node is IGatheringNode or IEventNode ? [node] : node.Parts.Inputs.SelectMany(Origins);

    private sealed class Writing(string view, ViewFormat<T> format, RowWriter to) : Receiver<T>
    {
        public override void Take(T item)
        {
            format.Write(to, item);
            ViewRows.ThrowIfTooLarge(view, to.Length);
        }

        public override void Complete()
        {
        }
    }
}

/// <summary>Keeps rows for a view.</summary>
internal interface IKeptRowsNode
{
    bool Expires { get; }
}

/// <summary>
/// Keeps rows for a view, each as a key with its count. Rows that expire lie in a window that ends then. The settings are the ticks to keep
/// them for, or null.
/// </summary>
internal sealed class KeptRowsNode<T>(NodeParts parts) : GatheringNode<T>(parts), IKeptRowsNode
{
    public bool Expires => Parts.Settings is not null;

    public override void Feed(Flow flow, MapOutput output) =>
        flow.Connect(
            Input<T>(),
            new Keeping(
                (StreamFlow)flow, output, Rows(flow),
                Parts.Settings is { } ticks ? long.Parse(ticks, CultureInfo.InvariantCulture) : null));

    public override PairReceiver Drain(Flow flow, Receiver<T> next) => new Repeating(Rows(flow), next);

    private Codec<T> Rows(Flow flow) => flow.Rows.Get<T>(Parts.LayoutOf(StoredType.Row));

    private sealed class Keeping(StreamFlow flow, MapOutput output, Codec<T> rows, long? keep) : PairEmitter<T>(output)
    {
        /// <summary>The number of steps per retention period. Rows expire in steps because each window needs its own table.</summary>
        private const int Steps = 16;

        private readonly List<TimeWindow> _window = [TimeWindow.Forever];

        public override void Take(T item)
        {
            if (keep is { } ticks)
            {
                var step = ticks / Steps;
                var start = flow.Time.Ticks - (flow.Time.Ticks % step);
                _window[0] = new TimeWindow(start, start + step + ticks);
            }

            Key.Length = 0;
            rows.Write(Key, item);
            (var before, flow.Windows) = (flow.Windows, _window);
            Emit();
            flow.Windows = before;
        }
    }

    private sealed class Repeating(Codec<T> rows, Receiver<T> next) : PairReceiver
    {
        private readonly RowReader _row = new();

        public override void Take(ReadOnlySpan<byte> key, long value)
        {
            _row.Load(key);
            for (var row = rows.Read(_row); value > 0; value--)
                next.Take(row);
        }

        public override void Complete() => next.Complete();
    }
}
