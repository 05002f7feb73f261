using System.Globalization;
using System.Text.Json;
using Cluster.Data.Pipelines;

namespace Cluster.Streams.Pipelines;

/// <summary>Assigns event times.</summary>
internal interface ITimeNode
{
    TimeSettings Settings { get; }
}

/// <summary>The arguments of <c>WithTime</c>, in ticks.</summary>
/// <param name="Lateness">How far an event may be behind the latest one of its input.</param>
/// <param name="Idle">The <see cref="Idleness"/>; null if the program gave none.</param>
/// <param name="Ahead">How far an event may be ahead of the silo's clock.</param>
internal sealed record TimeSettings(long Lateness, long? Idle = null, long Ahead = 365 * TimeSpan.TicksPerDay)
{
    /// <summary>
    /// Without an idleness rule, the settings are only the lateness, because stored streams identify their operators by that string.
    /// </summary>
    public static TimeSettings Read(string settings) =>
        long.TryParse(settings, CultureInfo.InvariantCulture, out var lateness)
            ? new(lateness)
            : JsonSerializer.Deserialize<TimeSettings>(settings)!;

    public string Write() => Idle is null ? Lateness.ToString(CultureInfo.InvariantCulture) : JsonSerializer.Serialize(this);

    /// <summary>The length of silence after which an input is idle.</summary>
    public long IdleTimeout() => Idle ?? Idleness.Never.Ticks;
}

/// <inheritdoc cref="ITimeNode"/>
internal sealed class TimeNode<T, TTime>(NodeParts parts) : Node<T>(parts), ITimeNode
{
    public TimeSettings Settings { get; } = TimeSettings.Read(parts.Settings!);

    public override void Connect(Flow flow, Receiver<T> next) => flow.Connect(Input<T>(), new Timing((StreamFlow)flow, this, next));

    private sealed class Timing(StreamFlow flow, TimeNode<T, TTime> node, Receiver<T> next) : Receiver<T>
    {
        private readonly Func<T, TTime> _selector = (Func<T, TTime>)node.Parts.Functions[0];
        private readonly TimeSettings _settings = node.Settings;
        private readonly int _clock = flow.Code.Timelines.ClockOf(node);

        public override void Take(T item)
        {
            var time = typeof(TTime) == typeof(DateTime)
                ? (DateTime)(object)_selector(item)!
                : ((DateTimeOffset)(object)_selector(item)!).UtcDateTime;
            time = time.Kind == DateTimeKind.Local ? time.ToUniversalTime() : time;
            if (flow.Part is not { } part)
            {
                // The other branches keep the time of the window.
                var before = flow.Time;
                flow.Time = before with { Ticks = time.Ticks, Kind = time.Kind };
                next.Take(item);
                flow.Time = before;
                return;
            }

            var watermark = flow.WatermarkOf(_clock);
            if (time.Ticks - flow.Now > _settings.Ahead && IsOutlier(time.Ticks, Math.Max(part.Clocks.Times[_clock], watermark)))
            {
                flow.Outcomes.SetAside(
                    $"Its time, {time:s}, is more than {new TimeSpan(_settings.Ahead).TotalHours:#,0.##} h in the future. "
                    + "If such times are right, give WithTime a larger 'ahead'.");
                return;
            }

            flow.Time = new ItemTime(time.Ticks, time.Kind, part.Clocks.Advance(_clock, time.Ticks - _settings.Lateness), watermark);
            next.Take(item);
        }

        public override void Complete() => next.Complete();

        /// <summary>A program that states no bound may have all its events in the future, so only a jump counts there.</summary>
        private bool IsOutlier(long time, long reached) => _settings.Idle is not null || (reached > 0 && time - reached > _settings.Ahead);
    }
}

/// <summary>An item's event time, and the clocks when it arrived, in ticks.</summary>
/// <param name="Ticks">The item's time.</param>
/// <param name="Kind">Its kind.</param>
/// <param name="Own">The clock of its input. It follows from the order of the events, so it is the same when they are read again.</param>
/// <param name="Watermark">The windows up to here have closed.</param>
internal readonly record struct ItemTime(long Ticks, DateTimeKind Kind, long Own, long Watermark)
{
    /// <summary>Windows that end here or before do not take the item.</summary>
    public long Clock => Math.Max(Own, Watermark);
}

/// <summary>Static analysis of a pipeline's event times and windows.</summary>
internal static class EventTime
{
    /// <summary>Whether a node's items have a time: that of events, or that of the window that they were gathered in.</summary>
    public static bool IsKnown(Node node) => node switch
    {
        ITimeNode => true,
        IOperatorNode own => own.HasTime,
        IGatheringNode => node.Parts.Inputs.All(IsWindowed),
        _ => node.Parts.Inputs.Count > 0 && node.Parts.Inputs.All(IsKnown),
    };

    /// <summary>The inputs that hold back a node's watermark.</summary>
    public static IEnumerable<Node> InputsOf(Node node) =>
        node.Parts.Inputs.Where((_, input) => (node as IOperatorNode)?.TakesTime(input) != false);

    /// <summary>An operator without event time that some of a node's items come from, or null.</summary>
    public static IOperatorNode? UntimedOperatorOf(Node node) => node is IOperatorNode own
        ? (own.HasTime ? null : own)
        : node.Parts.Inputs.Select(UntimedOperatorOf).FirstOrDefault(found => found is not null);

    /// <summary>An operator that some of a node's items come from, other than a call for window results; or null.</summary>
    public static IOperatorNode? OperatorOfEvents(Node node) => node is IGatheringNode
        ? (HasEvents(node) ? (IOperatorNode)node : null)
        : node.Parts.Inputs.Select(OperatorOfEvents).FirstOrDefault(found => found is not null);

    /// <summary>Whether a node's items have passed through windows.</summary>
    public static bool HasWindows(Node node) =>
        node is IWindowNode { Settings.IsLate: false } || (PassesWindows(node) && node.Parts.Inputs.Any(HasWindows));

    /// <summary>The window settings of an operator whose direct input is a window node, or null.</summary>
    public static WindowSettings? WindowsOf(IGatheringNode node) =>
        ((Node)node).Parts.Inputs[0] is IWindowNode { Settings: { IsLate: false } settings } ? settings : null;

    private static bool PassesWindows(Node node) => node is not IOperatorNode { KeepsWindows: false };

    private static bool HasEvents(Node node) => node is IEventNode or IOperatorNode { KeepsWindows: false }
        || (node is ICallNode or not IGatheringNode && node.Parts.Inputs.Any(HasEvents));

    private static bool IsWindowed(Node node) =>
        node is IWindowNode || (PassesWindows(node) && HasWindowedInputs(node));

    private static bool HasWindowedInputs(Node node) => node.Parts.Inputs.Count > 0 && node.Parts.Inputs.All(IsWindowed);
}
