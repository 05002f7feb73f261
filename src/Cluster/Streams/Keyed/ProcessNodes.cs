using System.Globalization;
using System.Linq.Expressions;
using System.Reflection;
using Cluster.Data.Pipelines;
using Cluster.Shapes;
using Cluster.Streams.Protocol;

namespace Cluster.Streams.Pipelines;

/// <summary>The settings of a <see cref="ProcessNode{TKey, T, TState, TResult}"/>: the ticks after which a key expires, or null.</summary>
internal static class KeyExpiry
{
    public static string Write(TimeSpan idle) => idle.Ticks.ToString(CultureInfo.InvariantCulture);

    public static long? Read(string? settings) => settings is null ? null : long.Parse(settings, CultureInfo.InvariantCulture);
}

/// <summary><see cref="KeyedStream{TKey, T}.Process"/>.</summary>
internal class ProcessNode<TKey, T, TState, TResult>(NodeParts parts) : OperatorNode<TResult>(parts)
    where TState : notnull
{
    public override string Title => $"Process of {TypeNames.Of(typeof(TState))} by {TypeNames.Of(typeof(TKey))}";

    /// <summary>With event time, the state includes the events that wait for the watermark.</summary>
    public override IEnumerable<object?> Form =>
    [
        new StoredType(StoredType.Key, typeof(TKey)) { FollowsEquals = true }, Parts.Functions[0],
        new StoredType(StoredType.State, typeof(TState)) { Elements = StateElements },
        HasTime ? new StoredType(StoredType.Left, typeof(T)) : null,
    ];

    public long? Expiry => KeyExpiry.Read(Parts.Settings);

    public override Node? OrderedInput => Parts.Inputs[0];

    public override bool EmitsOnArrival => !HasTime;

    /// <summary>Whether the events of a key that exists are dropped.</summary>
    public virtual bool DropsRepeats => false;

    public virtual Action<T, KeyContext<TKey, TState, TResult>> OnEvent => (Action<T, KeyContext<TKey, TState, TResult>>)Parts.Functions[1];

    public Action<KeyContext<TKey, TState, TResult>>? OnTimer =>
        (Action<KeyContext<TKey, TState, TResult>>?)Parts.Functions.ElementAtOrDefault(2);

    /// <summary>The handler's last parameter lists the tuple names of the key, the state and the results.</summary>
    private string[]? StateElements => TupleNames.Of(OnEvent.Method.GetParameters().LastOrDefault()) is { } names
        && names.Length == TupleNames.CountIn(typeof(KeyContext<TKey, TState, TResult>))
            ? names[TupleNames.CountIn(typeof(TKey))..^TupleNames.CountIn(typeof(TResult))]
            : null;

    /// <exception cref="ArgumentException">The key, the state or the results cannot be stored.</exception>
    public KeyContext<TKey, TState, TResult> NewContext()
    {
        try
        {
            return new(Expression.Lambda<Func<TState>>(EmptyOf(typeof(TState))).Compile(), HasTime, OnTimer is not null, Parts);
        }
        catch (CannotTravelException e)
        {
            throw new ArgumentException($"The {Title} cannot store the type {TypeNames.Of(e.Type)}: {e.Reason}", e);
        }
    }

    /// <summary>Refuses wrong uses of timers that show in the handlers' own code. The context checks others as they happen.</summary>
    public void CheckTimers()
    {
        var context = NewContext();
        var calls = Parts.Functions.Skip(1).SelectMany(handler => MethodCode.Resolved(handler.Method)).Select(step => step.Operand);
        foreach (var name in calls.OfType<MethodInfo>().Where(call => call.DeclaringType == context.GetType()).Select(call => call.Name))
        {
            if (name is nameof(context.SetTimer) or nameof(context.SetClockTimer))
                context.CheckTimer(inEventTime: name == nameof(context.SetTimer));
        }
    }

    public override OperatorState Open(long epoch) => new ProcessState<TKey, T, TState, TResult>(this, epoch);

    public override void Feed(StreamFlow flow, EventOutput output)
    {
        output.SortsByTime = HasTime;
        flow.Connect(Input<T>(), new Sending(flow, Parts, output, (Func<T, TKey>)Parts.Functions[0], HasTime));
    }

    private static Expression EmptyOf(Type type) => type switch
    {
        _ when type == typeof(string) => Expression.Constant(""),
        { IsValueType: true } => Expression.New(type),
        { IsSZArray: true } => Expression.NewArrayInit(type.GetElementType()!),
        _ when type.GetConstructors().MinBy(constructor => constructor.GetParameters().Length) is { } shortest => Expression.New(
            shortest,
            shortest.GetParameters().Select(Expression (parameter) => parameter is { HasDefaultValue: true, DefaultValue: { } value }
                ? Expression.Convert(Expression.Constant(value), parameter.ParameterType)
                : Expression.Default(parameter.ParameterType))),
        _ => throw new CannotTravelException(type, "a new key's state needs a public constructor. Use a record or a List."),
    };

    /// <summary>Writes the records of <see cref="WaitingEvents"/>. Without event time, a record begins with its key.</summary>
    private sealed class Sending(StreamFlow flow, NodeParts parts, EventOutput output, Func<T, TKey> keyOf, bool hasTime) : Receiver<T>
    {
        private readonly Codec<TKey> _keys = CodecSet.ForEquality<TKey>(parts.LayoutOf(StoredType.Key));
        private readonly Codec<T> _events = flow.Rows.Get<T>(parts.LayoutOf(StoredType.Left));
        private readonly RowWriter _key = new();
        private readonly RowWriter _rest = new();

        public override void Take(T item)
        {
            if (hasTime && LateNode<T>.CountIfLate(flow))
                return;

            _key.Length = 0;
            _keys.Write(_key, keyOf(item));
            var to = output.To(KeyGroups.Of(_key.Written));
            if (hasTime)
            {
                WriteWithTime(to, item);
                return;
            }

            to.WriteCounted(_key);
            _events.Write(to, item);
        }

        public override void Complete()
        {
        }

        private void WriteWithTime(RowWriter to, T item)
        {
            _rest.Length = 0;
            _rest.Write((byte)flow.Time.Kind);
            _rest.WriteCounted(_key);
            _events.Write(_rest, item);
            to.WriteWord((ulong)flow.Time.Ticks, sizeof(long));
            to.WriteCounted(_rest);
        }
    }
}

/// <summary><see cref="EventStream{T}.DistinctBy"/>.</summary>
internal sealed class FirstByKeyNode<TKey, T>(NodeParts parts) : ProcessNode<TKey, T, bool, T>(parts)
{
    public override string Title => $"DistinctBy of {TypeNames.Of(typeof(TKey))}";

    public override bool DropsRepeats => true;

    public override Action<T, KeyContext<TKey, bool, T>> OnEvent => (item, key) =>
    {
        key.State = true;
        key.Emit(item);
    };
}

/// <summary><see cref="KeyedStream{TKey, T}.Late"/>.</summary>
internal sealed class LateNode<T>(NodeParts parts) : Node<T>(parts)
{
    public static bool CountIfLate(StreamFlow flow)
    {
        var time = flow.Time;
        if (time.Ticks >= time.Clock)
            return false;

        flow.Outcomes.Late(isByIdleness: time.Own > 0 && time.Ticks >= time.Own);
        return true;
    }

    public override void Connect(Flow flow, Receiver<T> next)
    {
        Func<T, bool> isLate = _ => CountIfLate((StreamFlow)flow);
        new WhereNode<T>(Parts with { Functions = [isLate] }).Connect(flow, next);
    }
}
