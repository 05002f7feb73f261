using System.Text.Json;
using Cluster.Data.Pipelines;
using Cluster.Streams.Protocol;

namespace Cluster.Streams.Pipelines;

/// <summary>When running groups expire. Time is counted in steps, so that senders can fold the events of a step.</summary>
/// <param name="Step">The ticks of a step.</param>
/// <param name="ByEventTime">False for the silo's clock.</param>
internal sealed record ExpirySettings(long Step, bool ByEventTime)
{
    public const int Steps = 16;

    /// <summary>The settings of an operator, or null if its groups do not expire.</summary>
    public static ExpirySettings? Of(Node node) => node.Parts.Inputs is [IExpiryNode expiry] ? expiry.Settings : null;

    /// <summary>For how many ticks a group outlives its last step with an event.</summary>
    public long Life() => Steps * Step;

    public TimeWindow StepOf(long time) => new(time - (time % Step), time - (time % Step) + Step, Use: PairUse.Step);
}

/// <summary>Makes the running groups after it expire. As a node of its own, it leaves the form of their state unchanged.</summary>
internal interface IExpiryNode
{
    ExpirySettings Settings { get; }
}

/// <inheritdoc cref="IExpiryNode"/>
internal sealed class ExpiryNode<T>(NodeParts parts) : Node<T>(parts), IExpiryNode
{
    public ExpirySettings Settings { get; } = JsonSerializer.Deserialize<ExpirySettings>(parts.Settings!)!;

    public static ExpiryNode<T> Of(Node<T> events, TimeSpan time, string parameter)
    {
        if (time is { TotalSeconds: < 1 } or { TotalDays: > 36_525 })
            throw new ArgumentOutOfRangeException(parameter, time, "Groups can expire after a second to 100 years.");

        events = events is ExpiryNode<T> replaced ? replaced.Input<T>() : events;
        var step = (time.Ticks + ExpirySettings.Steps - 1) / ExpirySettings.Steps;
        return ChangingResults.KindsOf(events) is [RowKind.Events]
            ? new(new NodeParts([events], [], JsonSerializer.Serialize(new ExpirySettings(step, EventTime.IsKnown(events)))))
            : throw new InvalidOperationException(
                "Only groups of events can expire. A group of window results ends with its window, and a group of changing rows ends "
                + "with its last row. Remove the expiry here, or move it to the first GroupBy.");
    }

    public override void Connect(Flow flow, Receiver<T> next) =>
        flow.Connect(Input<T>(), Settings.ByEventTime ? new Stepping((StreamFlow)flow, Settings, next) : next);

    private sealed class Stepping(StreamFlow flow, ExpirySettings settings, Receiver<T> next) : Receiver<T>
    {
        private readonly List<TimeWindow> _step = [default];

        public override void Take(T item)
        {
            // Running groups drop no event as late. One from before its input's clock counts at that clock.
            _step[0] = settings.StepOf(Math.Max(flow.Time.Ticks, flow.Time.Clock));
            (var before, flow.Windows) = (flow.Windows, _step);
            try
            {
                next.Take(item);
            }
            finally
            {
                flow.Windows = before;
            }
        }

        public override void Complete() => next.Complete();
    }
}
