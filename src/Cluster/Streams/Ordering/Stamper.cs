using System.Buffers.Binary;
using Cluster.Data.Pipelines;
using Cluster.Streams.Protocol;

namespace Cluster.Streams.Pipelines;

/// <summary>
/// Writes the stamps of one task's items. A stamp is an item's position among those of its epoch on all silos, and stamps sort as their
/// bytes do. They are stored, so the layout must not change:
/// <list type="number">
/// <item>0, or for an item that has waited for the watermark: 1, its time, and the epoch in which its event was read.</item>
/// <item>The origin: the reading silo's clock, that silo, and the event's number there.</item>
/// <item>The tasks that the item has passed, the last one first, and 0.</item>
/// <item>For the result of a window or a timer, which has no event: its times and its key.</item>
/// <item>For each of the tasks, the item's number among the results that have the same cause.</item>
/// </list>
/// </summary>
internal sealed class Stamper(StreamFlow flow, int task, StreamShare share)
{
    private const byte Immediate = 0;
    private const byte Delayed = 1;
    private const int EpochBytes = 5;
    private const int DelayBytes = sizeof(long) + EpochBytes;
    private const int OriginBytes = sizeof(long) + sizeof(ushort) + sizeof(uint);

    // The prefix of the next items' stamps.
    private readonly RowWriter _cause = new();
    private readonly RowWriter _stamp = new();
    private readonly RowWriter _position = new();
    private long _epoch = share.Epoch + 1;
    private long _readClock;
    private long _firstEvent;
    private long _event = -1;
    private ulong _results;
    private ulong _keyedResults;
    private bool _isKeyed;

    /// <summary>The clock by which a stamp sorts. A delayed item comes after all clock times of its epoch.</summary>
    public static long ClockOf(ReadOnlySpan<byte> stamp) =>
        stamp[0] == Immediate ? BinaryPrimitives.ReadInt64BigEndian(stamp[1..]) : long.MaxValue;

    /// <summary>Begins a batch of source events. The clock only interleaves the silos, and is kept from going back.</summary>
    public void BeginRead(long readInEpoch) => (_readClock, _firstEvent) = (Math.Max(_readClock, flow.Run.Clock()), readInEpoch);

    /// <summary>Begins the results of a record with a stamp.</summary>
    public void Follow(ReadOnlySpan<byte> stamp)
    {
        var head = 1 + (stamp[0] == Delayed ? DelayBytes : 0) + OriginBytes;
        Resume(stamp[..head]);
        _cause.WriteNumber((ulong)task);
        _cause.Write(stamp[head..]);
    }

    /// <summary>Begins the results of a waiting event that was stored without a stamp. It precedes the stamped ones of its time.</summary>
    public void BeginUnstamped(long time) => Begin(time, epoch: 0, clock: 0, share.Index + 1, ++_event);

    /// <summary>Begins the results of a window. They sort by key, with retractions first.</summary>
    public void BeginWindow(in TimeWindow window, int sign)
    {
        BeginKeyed(window.End - 1, epoch: 0, clock: 0, window.End);
        _cause.WriteNumber((ulong)window.Start);
        _cause.Write(sign < 0 ? (byte)0 : (byte)1);
    }

    /// <summary>Begins the results of a timer. They precede those of the events of its time.</summary>
    public void BeginTimer(long due, bool isClockTimer) => BeginKeyed(isClockTimer ? null : due, epoch: 0, isClockTimer ? due : 0, due);

    /// <summary>Begins the results of a clock timer that fires after all events up to a watermark.</summary>
    public void BeginTimerAfter(long watermark, long due) => BeginKeyed(watermark, _epoch, long.MaxValue, due);

    /// <summary>Saves the current cause for <see cref="Resume"/>. With a time, its results wait for the watermark.</summary>
    public byte[] Suspend(long? time = null)
    {
        CopyCause(time);
        return _stamp.Written.ToArray();
    }

    public void Resume(ReadOnlySpan<byte> cause)
    {
        (_cause.Length, _results, _isKeyed) = (0, 0, false);
        _cause.Write(cause);
    }

    /// <summary>Returns the stamp of the next item, which is valid until the next call.</summary>
    /// <param name="time">The time for which the receiver waits, if it does.</param>
    public ReadOnlySpan<byte> Next(long? time = null)
    {
        if (flow.Part is { } part && _firstEvent + part.Index != _event)
            Begin(null, epoch: 0, _readClock, share.Index + 1, _event = _firstEvent + part.Index);

        CopyCause(time);
        if (_isKeyed)
            _stamp.WriteEnded(flow.CurrentPart);

        _stamp.WriteNumber(_isKeyed ? _keyedResults++ : _results++);
        return _stamp.Written;
    }

    /// <summary>Writes the epoch and the next stamp in the form of <see cref="Flow.WritePosition"/>, after all plain positions.</summary>
    public void WritePosition(RowWriter to)
    {
        _position.Length = 0;
        _position.WriteNumber((ulong)_epoch);
        _position.Write(Next());
        to.Write(byte.MaxValue);
        to.WriteEnded(_position.Written);
        to.WriteNumber(0);
    }

    public void EndEpoch() => (_epoch, _event, _keyedResults) = (_epoch + 1, -1, 0);

    private void BeginKeyed(long? time, long epoch, long clock, long due)
    {
        Begin(time, epoch, clock, silo: 0, number: 0);
        _cause.WriteNumber((ulong)due);
        _isKeyed = true;
    }

    private void Begin(long? time, long epoch, long clock, int silo, long number)
    {
        Resume([time is null ? Immediate : Delayed]);
        if (time is { } ticks)
        {
            _cause.WriteWord((ulong)ticks, sizeof(long));
            _cause.WriteWord((ulong)epoch, EpochBytes);
        }

        _cause.WriteWord((ulong)clock, sizeof(long));
        _cause.WriteWord((ulong)silo, sizeof(ushort));
        _cause.WriteWord((ulong)number, sizeof(uint));
        if (task > 0)
            _cause.WriteNumber((ulong)task);

        _cause.WriteNumber(0);
    }

    private void CopyCause(long? time)
    {
        var cause = _cause.Written;
        _stamp.Length = 0;
        if (time is { } ticks)
        {
            _stamp.Write(Delayed);
            _stamp.WriteWord((ulong)ticks, sizeof(long));
            if (cause[0] == Immediate)
                _stamp.WriteWord((ulong)_epoch, EpochBytes);

            cause = cause[(cause[0] == Immediate ? 1 : 1 + sizeof(long))..];
        }

        _stamp.Write(cause);
    }
}
