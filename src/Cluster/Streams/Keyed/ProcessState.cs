using System.Runtime.CompilerServices;
using Cluster.Data.Pipelines;
using Cluster.Streams.Pipelines;

namespace Cluster.Streams.Protocol;

internal partial class StreamRules
{
    /// <summary>Whether the timers up to an event's time fire before it.</summary>
    public virtual bool FiresTimersFirst => true;

    /// <summary>Whether a loaded key gets its timers and its expiry back.</summary>
    public virtual bool RestoresTimers => true;

    /// <summary>Whether the effect of a timer or an expiry is stored.</summary>
    public virtual bool StoresFiredTimers => true;
}

/// <summary>Calls the functions of <see cref="KeyedStream{TKey, T}.Process"/> for the events and timers of a silo's keys.</summary>
internal sealed class ProcessState<TKey, T, TState, TResult>(ProcessNode<TKey, T, TState, TResult> node, long epoch) : OperatorState(epoch)
    where TState : notnull
{
    /// <summary>A simulation ends by moving time to its end, where a repeating timer would never stop.</summary>
    private const int MaxFinalTimers = 100_000;

    private const int BatchSize = 64;

    private readonly KeyContext<TKey, TState, TResult> _key = node.NewContext();
    private readonly Codec<T> _events = new CodecSet(forKeys: false).Get<T>(node.Parts.LayoutOf(StoredType.Left));
    private readonly Action<T, KeyContext<TKey, TState, TResult>> _onEvent = node.OnEvent;
    private readonly Action<KeyContext<TKey, TState, TResult>>? _onTimer = node.OnTimer;
    private readonly bool _hasTime = node.HasTime;
    private readonly bool _dropsRepeats = node.DropsRepeats;
    private readonly long? _expiry = node.Expiry;
    private readonly WaitingEvents _waiting = new();
    private readonly RowWriter _before = new();
    private readonly RowReader _reader = new();
    private readonly (int Start, int Length)[] _batchKeys = new (int, int)[BatchSize];
    private readonly int[] _batchIndexes = new int[BatchSize];
    private readonly T[] _batchEvents = new T[BatchSize];
    private TimerQueue _byTime = new();
    private TimerQueue _byClock = new();
    private StreamFlow _flow = null!;
    private Branches<TResult> _next = null!;

    // The event time of results, or 0 without event time.
    private long _time;

    // The times by which the epoch's last event and last timer were stamped, and the watermark once all events up to it are done.
    private long _stampedEvent;
    private long _stampedTimer;
    private long? _reached;
    private int _finalTimers;
    private bool _mayUndo;

    public override long Count => Table.Count + _waiting.Count;

    private KeyTable<TState> Table => _key.Table;

    public override void Load(byte[] stored, Func<int, bool> isOwn, long watermark)
    {
        if (RowReader.Over(stored) is { IsAtEnd: false } from)
        {
            _waiting.Load(from.Read(from.ReadCount()).ToArray(), SectionStamps, isOwn, watermark);
            Table.Load(from, isOwn);
        }
    }

    public override void Start(StreamFlow flow)
    {
        (_flow, _next, _mayUndo) = (flow, flow.BranchesOf(node), flow.Policy.MayUndo);
        _key.Clock = flow.Run.Clock();
        if (flow.Run.Rules.RestoresTimers)
            ScheduleAll();
    }

    public override void Add(byte[] block, byte[]? stamps)
    {
        if (_hasTime)
        {
            _waiting.Add(block, stamps);
            return;
        }

        var (list, now) = (StampList.Over(stamps), _flow.Run.Clock());
        if (list is null)
            Fire(_byClock, _key.Clock = now);

        for (var from = RowReader.Over(block); !from.IsAtEnd;)
        {
            var count = ReadBatch(from);
            Table.FindOrAdd(block, _batchKeys.AsSpan(0, count), _batchIndexes, willChange: !_dropsRepeats);
            for (var i = 0; i < count; i++)
            {
                if (list is not null)
                    AdvanceClockTo(list.Next(), now);

                Take(_key.Clock, DateTimeKind.Utc, _batchIndexes[i], _batchEvents[i]);
            }
        }

        Array.Clear(_batchEvents);
    }

    public override bool TryClose(EpochClose close)
    {
        _key.Clock = _flow.Run.Clock();
        if (_hasTime)
        {
            _waiting.Take(close.Watermark, (time, stamp, from) =>
            {
                Fire(_byTime, _flow.Run.Rules.FiresTimersFirst ? time : 0);
                Follow(stamp, time);
                Take(_time = time, (DateTimeKind)from.ReadByte(), Table.FindOrAdd(from.Read(from.ReadCount())), _events.Read(from));
            });
            Fire(_byTime, close.Watermark);
            (_stampedTimer, _reached) = (0, close.Watermark);

            // Windows downstream must still fit into the calendar at the end of a simulation.
            _time = Math.Min(close.Watermark, DateTime.MaxValue.AddYears(-100).Ticks);
        }

        Fire(_byClock, IsFinal(close.Watermark) ? close.Watermark : _key.Clock);
        (_stampedEvent, _stampedTimer, _reached) = (0, 0, null);
        return true;
    }

    protected override byte[] SealChanges(bool isWhole)
    {
        var keys = new RowWriter();
        Table.Seal(keys, isWhole);
        if (Table.Compact())
            ScheduleAll();

        var stamps = _flow.Stamper is null ? null : new RowWriter();
        var stored = _waiting.Seal(isWhole, keys.Written, stamps);
        SectionStamps = stamps?.Written.ToArray();
        return stored is [0] ? [] : stored;
    }

    private bool IsFinal(long time) => time > DateTime.MaxValue.Ticks && _flow.Run.IsSimulated;

    /// <summary>An event may have waited in an inbox, so timers and expiry go by the time at which it was read.</summary>
    private void AdvanceClockTo(ReadOnlySpan<byte> stamp, long now)
    {
        var read = Stamper.ClockOf(stamp);
        _key.Clock = Math.Max(_key.Clock, Math.Min(read, now));
        Fire(_byClock, Math.Min(read, now));
        Follow(stamp, read);
    }

    private void Follow(ReadOnlySpan<byte> stamp, long time)
    {
        _stampedEvent = time;
        if (stamp.IsEmpty)
            _flow.Stamper?.BeginUnstamped(time);
        else
            _flow.Stamper?.Follow(stamp);
    }

    /// <summary>Stamps must rise from call to call, so a timer that was due by the last event's time continues that event.</summary>
    private void StampTimer(long due, bool isClockTimer)
    {
        _stampedTimer = Math.Max(_stampedTimer, due);
        if (_reached is { } watermark)
            _flow.Stamper?.BeginTimerAfter(watermark, _stampedTimer);
        else if (_stampedTimer > _stampedEvent)
            _flow.Stamper?.BeginTimer(_stampedTimer, isClockTimer);
    }

    private int ReadBatch(RowReader from)
    {
        var count = 0;
        for (; count < BatchSize && !from.IsAtEnd; count++)
        {
            var length = from.ReadCount();
            _batchKeys[count] = (from.Position, length);
            from.Position += length;
            _batchEvents[count] = _events.Read(from);
        }

        return count;
    }

    [MethodImpl(MethodImplOptions.AggressiveInlining)]
    private void Take(long time, DateTimeKind kind, int index, T item)
    {
        ref var entry = ref Table[index];
        _key.IsNew = !entry.Exists;
        if (_dropsRepeats && entry.Exists)
        {
            _flow.Outcomes.Filter();
            return;
        }

        BeginCall(index, time, isClockTimer: false);
        (entry.LastEvent, entry.Kind) = (time, kind);
        Table.NoteChange(index);
        var mayBeDue = _expiry.HasValue || (entry.Timer | entry.ClockTimer) != 0;
        CallEvent(item);
        if (mayBeDue || (entry.Timer | entry.ClockTimer) != 0 || _key.Emitted.Length > 0)
            EndCall(index);
    }

    /// <summary>Separate from <see cref="Take"/>, because a try block keeps a method's variables out of registers.</summary>
    private void CallEvent(T item)
    {
        try
        {
            _onEvent(item, _key);
        }
        catch (Exception e)
        {
            Fail(item, e);
        }
    }

    private void Fire(TimerQueue queue, long now)
    {
        while (queue.TryTake(now, out var index, out var due))
        {
            if (_flow.Run.Rules.StoresFiredTimers)
                Table.NoteChange(index);

            if (Table[index] is { Timer: 0, ClockTimer: 0 })
            {
                Table.Replace(index, default);
            }
            else if (IsFinal(now) && ++_finalTimers > MaxFinalTimers)
            {
                throw new InvalidOperationException(
                    $"A timer of the {node.Title} repeats forever, so the test cannot end. Let onTimer stop when its key is idle.");
            }
            else
            {
                CallTimer(index, due, isClockTimer: queue == _byClock);
            }
        }
    }

    private void CallTimer(int index, long due, bool isClockTimer)
    {
        ref var timer = ref isClockTimer ? ref Table[index].ClockTimer : ref Table[index].Timer;
        (timer, _time, _key.IsNew) = (0, isClockTimer ? _time : due, false);
        StampTimer(due, isClockTimer);
        BeginCall(index, due, isClockTimer);
        try
        {
            _key.CheckTimer(inEventTime: false);
            _onTimer!(_key);
            if (!isClockTimer && timer > 0 && timer <= due)
                throw new InvalidOperationException("onTimer has set a timer that is due already. Set one that is later than key.Time.");
        }
        catch (Exception e)
        {
            Fail(new { _key.Key, Timer = _key.Time }, e);
        }

        EndCall(index);
    }

    [MethodImpl(MethodImplOptions.AggressiveInlining)]
    private void BeginCall(int index, long time, bool isClockTimer)
    {
        (_key.Index, _key.Ticks, _key.IsClockTimer) = (index, time, isClockTimer);
        if (_mayUndo)
        {
            _before.Length = 0;
            Table.Write(_before, Table[index]);
        }
    }

    /// <summary>Ends the run, unless the policy sets the item aside. The call has no effect then.</summary>
    private void Fail<TItem>(TItem item, Exception error)
    {
        _flow.Fail(item, error);
        _reader.Load(_before.Written);
        Table.Replace(_key.Index, Table.Read(_reader));
        _key.Emitted.Length = 0;
    }

    private void EndCall(int index)
    {
        // The results of a timer in the past must not be late downstream.
        ref var entry = ref Table[index];
        entry.Timer = entry.Timer > 0 ? Math.Max(entry.Timer, _time) : 0;
        Schedule(index);
        if (_key.Emitted.Length > 0)
        {
            _flow.BeginResults(Table.KeyOf(index), _time, entry.Kind);
            for (_reader.Load(_key.Emitted.Written); !_reader.IsAtEnd;)
            {
                _reader.ReadByte();
                _next.Take(_key.Results.Read(_reader));
            }

            _key.Emitted.Length = 0;
        }
    }

    private void Schedule(int index)
    {
        ref var entry = ref Table[index];
        var expires = _expiry is { } idle && entry is { HasState: true, Timer: 0, ClockTimer: 0 } ? entry.LastEvent + idle : 0;
        _byTime.Set(index, _hasTime && expires > 0 ? expires : entry.Timer);
        _byClock.Set(index, !_hasTime && expires > 0 ? expires : entry.ClockTimer);
    }

    private void ScheduleAll()
    {
        (_byTime, _byClock) = (new(), new());
        for (var index = 0; index < Table.Length; index++)
            Schedule(index);
    }
}
