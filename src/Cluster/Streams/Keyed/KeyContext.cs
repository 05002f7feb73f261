using System.Runtime.CompilerServices;
using Cluster.Data.Pipelines;
using Cluster.Streams.Protocol;

namespace Cluster.Streams;

/// <summary>The state and timers of one key. It is valid only during the call that receives it.</summary>
public sealed class KeyContext<TKey, TState, TResult>
    where TState : notnull
{
    private readonly Codec<TKey> _keys;
    private readonly RowReader _key = new();
    private readonly Func<TState> _empty;
    private readonly bool _hasTime;
    private readonly bool _hasHandler;

    internal KeyContext(Func<TState> empty, bool hasTime, bool hasHandler, NodeParts parts)
    {
        (_empty, _hasTime, _hasHandler) = (empty, hasTime, hasHandler);
        _keys = CodecSet.ForEquality<TKey>(parts.LayoutOf(StoredType.Key));
        Table = new(parts.LayoutOf(StoredType.State));
    }

    /// <summary>The key. A <see cref="DateTime"/> in it has the kind UTC, whatever the event's was.</summary>
    public TKey Key
    {
        get
        {
            _key.Load(Table.KeyOf(Index));
            return _keys.Read(_key);
        }
    }

    /// <summary>The key's state. You can replace it or change it in place. Reading it creates an empty state if there is none.</summary>
    public TState State
    {
        [MethodImpl(MethodImplOptions.AggressiveInlining)]
        get => Entry.HasState ? Entry.State : State = _empty();

        [MethodImpl(MethodImplOptions.AggressiveInlining)]
        set
        {
            ref var entry = ref Entry;
            (entry.State, entry.HasState) = (value, true);
        }
    }

    /// <summary>Whether the key had neither state nor a timer when the call began.</summary>
    public bool IsNew { get; internal set; }

    /// <summary>The time of the event or timer. For an event without <c>WithTime</c>, it is the silo's clock in UTC.</summary>
    public DateTime Time => new(Ticks, IsClockTimer ? DateTimeKind.Utc : Entry.Kind);

    /// <summary>Whether the call is for a timer from <see cref="SetClockTimer"/>.</summary>
    public bool IsClockTimer { get; internal set; }

    internal KeyTable<TState> Table { get; }

    internal int Index { get; set; }

    internal long Ticks { get; set; }

    internal long Clock { get; set; }

    internal Codec<TResult> Results { get; } = new CodecSet(forKeys: false).Get<TResult>();

    /// <summary>The call's serialized results. Each has a prefix byte, because a result may serialize to nothing.</summary>
    internal RowWriter Emitted { get; } = new();

    private ref KeyEntry<TState> Entry
    {
        [MethodImpl(MethodImplOptions.AggressiveInlining)]
        get => ref Table[Index];
    }

    /// <summary>Emits a copy of a result. It has the event time of the current event or timer.</summary>
    public void Emit(TResult result)
    {
        Emitted.Write(0);
        Results.Write(Emitted, result);
    }

    /// <summary>Sets the key's event-time timer, replacing the previous one. It fires before the events of that time or later.</summary>
    /// <exception cref="InvalidOperationException">The stream has no event time, or <c>onTimer</c> is missing.</exception>
    public void SetTimer(DateTime time)
    {
        CheckTimer(inEventTime: true);
        Entry.Timer = Math.Max(1, (time.Kind == DateTimeKind.Local ? time.ToUniversalTime() : time).Ticks);
    }

    /// <inheritdoc cref="SetTimer(DateTime)"/>
    public void SetTimer(DateTimeOffset time) => SetTimer(time.UtcDateTime);

    /// <summary>Sets the key's clock timer, replacing the previous one. It fires in the first epoch after the delay.</summary>
    /// <exception cref="InvalidOperationException"><c>onTimer</c> is missing.</exception>
    public void SetClockTimer(TimeSpan delay)
    {
        CheckTimer(inEventTime: false);
        Entry.ClockTimer = Clock + Math.Clamp(delay.Ticks, 1, DateTime.MaxValue.Ticks - Clock);
    }

    /// <summary>Cancels both timers of the key.</summary>
    public void CancelTimers() => Entry.Timer = Entry.ClockTimer = 0;

    /// <summary>Deletes the key's state and cancels its timers.</summary>
    public void Clear()
    {
        (Entry.State, Entry.HasState) = (default!, false);
        CancelTimers();
    }

    internal void CheckTimer(bool inEventTime)
    {
        if (!_hasHandler || (inEventTime && !_hasTime))
        {
            throw new InvalidOperationException(_hasHandler
                ? "SetTimer needs event time. Call WithTime before KeyBy, or use SetClockTimer."
                : "A timer is set, but nothing handles it. Pass onTimer to Process.");
        }
    }
}
