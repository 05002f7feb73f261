using System.Globalization;
using System.Text.Json;
using Cluster.Data;
using Cluster.Data.Pipelines;
using Cluster.Streams.Protocol;

namespace Cluster.Streams.Pipelines;

/// <summary>Makes sources and sinks of their descriptions.</summary>
internal interface IConnections
{
    IStreamSource<T> Open<T>(StreamSource<T> source);

    IStreamSink<T> Open<T>(StreamSink<T> sink, int output);
}

/// <summary>Where events come from.</summary>
internal interface IEventNode
{
    /// <summary>The cluster that the stream was described for; known where it was described.</summary>
    ClusterStreams? Owner { get; }

    EventInput Open(IConnections connections);

    Type EventType { get; }
}

/// <inheritdoc cref="IEventNode"/>
internal abstract class EventNode<T>(NodeParts parts) : Node<T>(parts), IEventNode
{
    public Type EventType => typeof(T);

    public ClusterStreams? Owner { get; set; }

    public static EventNode<T> Of(StreamSource<T> source) => (EventNode<T>)Activator.CreateInstance(
        typeof(EventNode<,>).MakeGenericType(typeof(T), source.GetType()), new NodeParts([], [], JsonSerializer.Serialize(source, source.GetType())))!;

    public override void Connect(Flow flow, Receiver<T> next) => ((StreamFlow)flow).Read(this, next);

    public abstract EventInput Open(IConnections connections);
}

/// <summary>Events of a source whose description is in the settings.</summary>
internal sealed class EventNode<T, TSource>(NodeParts parts) : EventNode<T>(parts)
    where TSource : StreamSource<T>
{
    public override EventInput Open(IConnections connections) => new EventInput<T>(this, connections.Open(JsonSerializer.Deserialize<TSource>(Parts.Settings!)!));
}

/// <summary>Gives events their time.</summary>
internal interface ITimeNode;

/// <summary>Gives events their windows.</summary>
internal interface IWindowNode
{
    WindowSettings Settings { get; }
}

/// <summary>What follows from a pipeline's operators alone.</summary>
internal static class EventTime
{
    /// <summary>Whether a node's items have a time: that of events, or that of the window that they were gathered in.</summary>
    public static bool IsKnown(Node node) =>
        node is ITimeNode || (node is IGatheringNode ? node.Parts.Inputs.All(IsWindowed) : node.Parts.Inputs.Count > 0 && node.Parts.Inputs.All(IsKnown));

    private static bool IsWindowed(Node node) => node is IWindowNode || (node.Parts.Inputs.Count > 0 && node.Parts.Inputs.All(IsWindowed));
}

/// <summary><see cref="EventStream{T}.WithTime(Func{T, DateTime}, TimeSpan)"/>. The settings are the lateness in ticks.</summary>
internal sealed class TimeNode<T, TTime>(NodeParts parts) : Node<T>(parts), ITimeNode
{
    public override void Connect(Flow flow, Receiver<T> next) => flow.Connect(
        Input<T>(),
        new Timing((StreamFlow)flow, (Func<T, TTime>)Parts.Functions[0], long.Parse(Parts.Settings!, CultureInfo.InvariantCulture), next));

    private sealed class Timing(StreamFlow flow, Func<T, TTime> selector, long lateness, Receiver<T> next) : Receiver<T>
    {
        public override void Take(T item)
        {
            var time = selector(item);
            if (typeof(TTime) == typeof(DateTime))
            {
                var local = (DateTime)(object)time!;
                flow.SetTime(local.Ticks, local.Kind, lateness);
            }
            else
            {
                flow.SetTime(((DateTimeOffset)(object)time!).UtcTicks, DateTimeKind.Utc, lateness);
            }

            next.Take(item);
        }

        public override void Complete() => next.Complete();
    }
}

/// <summary>Which windows an event belongs to.</summary>
/// <param name="Size">How long a window is in ticks; of a session, how long its key must be silent before it ends.</param>
/// <param name="Step">The ticks from the start of a window to that of the next one; 0 for sessions.</param>
/// <param name="IsLate">Whether the events go on that come too late for all their windows, in place of the others.</param>
internal sealed record WindowSettings(long Size, long Step, bool IsLate = false)
{
    public bool IsSession => Step == 0;

    public static WindowSettings Read(string? settings) => JsonSerializer.Deserialize<WindowSettings>(settings!)!;

    public string Write() => JsonSerializer.Serialize(this);

    /// <summary>
    /// Adds the windows of a moment that are still open. A session takes no event from before the clock: what such an event would join may have closed.
    /// </summary>
    public void AddOpen(ICollection<TimeWindow> to, long time, DateTimeKind kind, long clock)
    {
        if (IsSession)
        {
            if (time >= clock)
            {
                to.Add(new TimeWindow(time, time + Size, kind, Merges: true));
            }

            return;
        }

        for (var start = time - (time % Step); start > time - Size && start >= 0 && start + Size > clock; start -= Step)
        {
            to.Add(new TimeWindow(start, start + Size, kind));
        }
    }
}

/// <summary>Says which windows items belong to, for the operators that gather them.</summary>
internal sealed class WindowNode<T>(NodeParts parts) : Node<T>(parts), IWindowNode
{
    public WindowSettings Settings => WindowSettings.Read(Parts.Settings);

    public override void Connect(Flow flow, Receiver<T> next) =>
        flow.Connect(Input<T>(), new Windowing((StreamFlow)flow, Settings, next));

    private sealed class Windowing(StreamFlow flow, WindowSettings settings, Receiver<T> next) : Receiver<T>
    {
        private readonly List<TimeWindow> _windows = [];

        public override void Take(T item)
        {
            _windows.Clear();
            settings.AddOpen(_windows, flow.Time, flow.Kind, flow.Clock);
            if (settings.IsLate)
            {
                if (_windows.Count == 0)
                {
                    next.Take(item);
                }

                return;
            }

            if (_windows.Count == 0)
            {
                flow.Late++;
                return;
            }

            var before = flow.Windows;
            flow.Windows = _windows;
            next.Take(item);
            flow.Windows = before;
        }

        public override void Complete() => next.Complete();
    }
}

/// <summary>Groups in windows: <see cref="GroupNode{TKey, T, TResult}"/> with groups that know their window.</summary>
internal sealed class WindowGroupNode<TKey, T, TResult>(NodeParts parts) : GatheringNode<TResult>(parts)
{
    private readonly GroupNode<TKey, T, TResult> _any = new(parts);

    public override bool Sums => false;

    public override void Feed(Flow flow, MapOutput output) => Within(flow).Feed(flow, output);

    public override Draining Drain(Flow flow, Receiver<TResult> next) => Within(flow).Drain(flow, next);

    public override long Fold(ReadOnlySpan<byte> key, long left, long right) => _any.Fold(key, left, right);

    public override int PlaceLength(ReadOnlySpan<byte> key) => _any.PlaceLength(key);

    private GroupNode<TKey, T, TResult> Within(Flow flow)
    {
        var selector = (Func<WindowGroup<TKey, T>, TResult>)Parts.Functions[1];
        return new(Parts with
        {
            Functions = [Parts.Functions[0], (Func<Group<TKey, T>, TResult>)(group => selector(new WindowGroup<TKey, T>(group, ((StreamFlow)flow).Windows[0])))],
        });
    }
}

/// <summary>What the pipelines of streams are made of.</summary>
internal static class StreamNames
{
    public static PlanNames All { get; } = new(
        new Dictionary<string, Type>(PlanNames.Datasets.Operators, StringComparer.Ordinal)
        {
            ["events"] = typeof(EventNode<,>),
            ["time"] = typeof(TimeNode<,>),
            ["window"] = typeof(WindowNode<>),
            ["windowGroup"] = typeof(WindowGroupNode<,,>),
            ["words"] = typeof(WordsNode),
            ["keptRows"] = typeof(KeptRowsNode<>),
            ["view"] = typeof(ViewNode<>),
            ["output"] = typeof(OutputNode<,>),
            ["outputs"] = typeof(OutputsNode),
        },
        new[] { typeof(WindowGroup<,>), typeof(ChangedRegister<>) }.Concat(Descriptions).Concat(PlanNames.Datasets.Types.Values)
            .ToDictionary(type => type.FullName!, StringComparer.Ordinal));

    private static IEnumerable<Type> Descriptions => typeof(StreamNames).Assembly.GetTypes().Where(type =>
        type.BaseType is { IsGenericType: true } parent && (parent.GetGenericTypeDefinition() == typeof(StreamSource<>) || parent.GetGenericTypeDefinition() == typeof(StreamSink<>)));
}
