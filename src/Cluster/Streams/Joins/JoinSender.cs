using Cluster.Data.Pipelines;
using Cluster.Streams.Protocol;

namespace Cluster.Streams.Pipelines;

/// <summary>Sends one input of a join to the silos that own its keys.</summary>
/// <param name="flow">The sending task.</param>
/// <param name="output">The edge to the join.</param>
/// <param name="join">The join.</param>
/// <param name="side">The input's <see cref="StoredType.Role"/>.</param>
/// <param name="isDated">Whether the rows carry their event time. Otherwise all have the time 0.</param>
internal sealed class JoinSender<TKey, TValue>(StreamFlow flow, EventOutput output, NodeParts join, string side, bool isDated)
{
    private readonly Codec<TKey> _keys = CodecSet.ForEquality<TKey>(join.LayoutOf(StoredType.Key));
    private readonly Codec<TValue> _values = flow.Rows.Get<TValue>(join.LayoutOf(side));
    private readonly RowWriter _bytes = new();

    private ItemTime Time => isDated ? flow.Time : default;

    public void Connect<TItem>(Node<TItem> input, Action<TItem> take) => flow.Connect(input, new ActionReceiver<TItem>(take));

    /// <summary>Sends the events of an input.</summary>
    /// <param name="input">The input.</param>
    /// <param name="keySelector">Returns an event's key.</param>
    /// <param name="role">The input's side.</param>
    /// <param name="isOuter">Whether to send events with a null key. They match nothing, since no right side sends such keys.</param>
    /// <param name="dropsLate">Whether the join needs its events before the watermark passes them.</param>
    public void SendEvents(Node<TValue> input, Func<TValue, TKey> keySelector, JoinRole role, bool isOuter, bool dropsLate) =>
        Connect(input, item =>
        {
            if (dropsLate && flow.Time.Ticks < flow.Time.Clock)
                CountLate();
            else
                Send(role, keySelector(item), item, isOuter);
        });

    public void CountLate() => flow.Outcomes.Late(isByIdleness: flow.IsEvent && flow.Time.Ticks >= flow.Time.Own);

    public void Send(JoinRole role, TKey key, TValue value, bool isOuter = false)
    {
        if (key is null && !isOuter)
        {
            // The engine counts an unused item only if it is an event.
            flow.Outcomes.Add(new EventCounts { Filtered = !flow.IsEvent && role is JoinRole.Event or JoinRole.Other ? 1 : 0 });
            return;
        }

        _bytes.Length = 0;
        _keys.Write(_bytes, key);
        var length = _bytes.Length;
        if (role != JoinRole.Tombstone)
            _values.Write(_bytes, value);

        var bytes = _bytes.Written;
        JoinRow.Write(output.To(KeyGroups.Of(bytes[..length])), role, bytes[..length], Time, bytes[length..]);
    }

    /// <summary>Empties the table on all silos.</summary>
    public void Clear()
    {
        foreach (var (group, _) in flow.Run.Share.Owners.Index().DistinctBy(owner => owner.Item))
            JoinRow.Write(output.To(group), JoinRole.Clear, [], Time, []);
    }
}
