using System.Text.Json;
using Cluster.Data.Pipelines;
using Cluster.Streams.Protocol;

namespace Cluster.Streams.Pipelines;

/// <summary>Creates sources and sinks from their descriptions.</summary>
internal interface IConnections
{
    /// <summary>The silo's services.</summary>
    IServiceProvider? Services => null;

    /// <summary>Replaces the silo's clock for timers and expiry, so that a simulation's pauses do not change its results.</summary>
    long? TimerClock => null;

    IStreamSource<T> Open<T>(StreamSource<T> source);

    /// <summary>A part that the silo reads in its own way; null for an ordinary one.</summary>
    PartInput? PartOf<T>(IStreamSource<T> source, AssignedPart part, StreamCode code) => null;

    IStreamSink<T> Open<T>(StreamSink<T> sink, int output);
}

/// <summary>A pipeline node that reads a source.</summary>
internal interface IEventNode
{
    /// <summary>The client that built the pipeline. Null in other processes.</summary>
    ClusterStreams? Owner { get; }

    /// <summary>The description of its source.</summary>
    object Source { get; }

    EventInput Open(IConnections connections);

    Type EventType { get; }
}

/// <inheritdoc cref="IEventNode"/>
internal abstract class EventNode<T>(NodeParts parts) : Node<T>(parts), IEventNode
{
    public Type EventType => typeof(T);

    public ClusterStreams? Owner { get; set; }

    public abstract object Source { get; }

    public static EventNode<T> Of(StreamSource<T> source) => (EventNode<T>)Activator.CreateInstance(
        typeof(EventNode<,>).MakeGenericType(typeof(T), source.GetType()),
        new NodeParts([], [], JsonSerializer.Serialize(source, source.GetType())))!;

    public override void Connect(Flow flow, Receiver<T> next) => ((StreamFlow)flow).Read(this, next);

    public abstract EventInput Open(IConnections connections);
}

/// <summary>Events of a source whose description is in the settings.</summary>
internal sealed class EventNode<T, TSource>(NodeParts parts) : EventNode<T>(parts)
    where TSource : StreamSource<T>
{
    public override object Source => JsonSerializer.Deserialize<TSource>(Parts.Settings!)!;

    public override EventInput Open(IConnections connections) => new EventInput<T>(this, connections.Open((TSource)Source), connections);
}

/// <summary>The operators and types that a serialized stream plan may name.</summary>
internal static class StreamNames
{
    public static PlanNames All { get; } = new(
        new Dictionary<string, Type>(PlanNames.Datasets.Operators, StringComparer.Ordinal)
        {
            ["events"] = typeof(EventNode<,>),
            ["sql"] = typeof(SqlNode),
            ["rowQuery"] = typeof(RowQueryNode),
            ["rowView"] = typeof(RowViewNode),
            ["liveRows"] = typeof(LiveRowsNode<>),
            ["changingJoin"] = typeof(ChangingJoinNode<,,,>),
            ["sqlTime"] = typeof(SqlTimeNode),
            ["sqlView"] = typeof(SqlViewNode),
            ["time"] = typeof(TimeNode<,>),
            ["window"] = typeof(WindowNode<>),
            ["distinct"] = typeof(WindowDistinctNode<>),
            ["windowGroup"] = typeof(WindowGroupNode<,,>),
            ["intervalJoin"] = typeof(IntervalJoinNode<,,,>),
            ["tableJoin"] = typeof(TableJoinNode<,,,>),
            ["top"] = typeof(TopNode<,,,>),
            ["expiry"] = typeof(ExpiryNode<>),
            [ICallNode.SelectAsync] = typeof(SelectAsyncNode<,>),
            ["predict"] = typeof(PredictNode<,>),
            ["process"] = typeof(ProcessNode<,,,>),
            ["firstByKey"] = typeof(FirstByKeyNode<,>),
            ["late"] = typeof(LateNode<>),
            ["words"] = typeof(WordsNode),
            ["keptRows"] = typeof(KeptRowsNode<>),
            ["view"] = typeof(ViewNode<>),
            ["output"] = typeof(OutputNode<,>),
            ["outputs"] = typeof(OutputsNode),
        },
        new[] { typeof(WindowGroup<,>), typeof(Func<,,,>), typeof(ChangedRegister<>), typeof(DeadLetter) }.Concat(Descriptions)
            .Concat([typeof(RowChange<>), typeof(ChangeKind), typeof(SqlEvent), typeof(DatabaseRow)])
            .Concat([typeof(Task<>), typeof(StreamCall), typeof(Predicted<>)])
            .Concat([typeof(KeyContext<,,>), typeof(Action<>), typeof(Action<,>)])
            .Concat(PlanNames.Datasets.Types.Values)
            .ToDictionary(type => type.FullName!, StringComparer.Ordinal));

    private static IEnumerable<Type> Descriptions => typeof(StreamNames).Assembly.GetTypes().Where(type =>
        type.BaseType is { IsGenericType: true } parent
            && (parent.GetGenericTypeDefinition() == typeof(StreamSource<>) || parent.GetGenericTypeDefinition() == typeof(StreamSink<>)));
}
