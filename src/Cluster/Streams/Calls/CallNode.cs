using Cluster.Data.Pipelines;
using Cluster.Streams.Protocol;

namespace Cluster.Streams.Pipelines;

/// <summary>An operator that makes an asynchronous call for each event, on the silo that has the event.</summary>
internal interface ICallNode
{
    /// <summary>The name of <see cref="SelectAsyncNode{T, TResult}"/> in a plan.</summary>
    const string SelectAsync = "selectAsync";

    /// <summary>The grain interfaces that its function names.</summary>
    IEnumerable<Type> Grains { get; }

    /// <summary>Throws if no call could succeed.</summary>
    Task CheckAsync(StreamCall call);
}

/// <summary>The concurrent calls per silo, the events per call, and the timeout of one attempt.</summary>
internal sealed record CallLimits(int Concurrency, int Batch, TimeSpan Timeout);

/// <summary>An event's result with any warning for the stream's status, or the error that makes it a bad event.</summary>
internal readonly record struct CallOutcome<T>(T? Result, Exception? Error, string? Warning = null);

/// <summary>The context of an item, which lets another task continue processing it.</summary>
/// <param name="Time">The item's event time, and the clocks when it arrived.</param>
/// <param name="Window">The window that produced the item.</param>
/// <param name="Place">The item's location, for a dead letter.</param>
/// <param name="Order">The item's sort key among the results, in a simulation.</param>
/// <param name="IsEvent">False for a result of an operator with state.</param>
internal readonly record struct ItemOrigin(ItemTime Time, TimeWindow? Window, string Place, byte[] Order, bool IsEvent);

/// <inheritdoc cref="ICallNode"/>
internal abstract class CallNode<T, TResult>(NodeParts parts) : OperatorNode<TResult>(parts), ICallNode
{
    public abstract CallLimits Limits { get; }

    public virtual IEnumerable<Type> Grains => [];

    public override IEnumerable<string?> Form => [];

    public override bool KeepsWindows => true;

    public virtual Task CheckAsync(StreamCall call) => Task.CompletedTask;

    /// <summary>Makes one attempt, and returns an outcome for each event.</summary>
    public abstract Task<CallOutcome<TResult>[]> CallAsync(T[] events, StreamCall call);

    /// <inheritdoc cref="CallFailures.IsTransient"/>
    public virtual bool IsTransient(Exception failure) => CallFailures.IsTransient(failure);

    public override void Feed(StreamFlow flow, EventOutput output) => flow.Connect(Input<T>(), new Sending(flow, output));

    public override OperatorState Open(long epoch) => new CallState<T, TResult>(this, epoch);

    private sealed class Sending(StreamFlow flow, EventOutput output) : Receiver<T>
    {
        private readonly Codec<(ItemOrigin, T)> _rows = flow.Rows.Get<(ItemOrigin, T)>();

        public override void Take(T item) => _rows.Write(output.ToSelf(), (flow.Suspend(), item));

        public override void Complete()
        {
        }
    }
}
