namespace Cluster.Streams.Pipelines;

/// <summary>
/// Limits how many events a silo reads ahead of its calls to about a second's worth, because an epoch ends only after all its calls.
/// </summary>
/// <param name="least">How many events keep all calls busy.</param>
/// <param name="isIndirect">Whether events come through another operator, which may release many at the end of an epoch.</param>
/// <param name="clock">The silo's clock, in ticks.</param>
internal sealed class ReadAhead(int least, bool isIndirect, Func<long> clock)
{
    private const long Target = TimeSpan.TicksPerSecond;

    /// <summary>More would make reads no cheaper, and would be a long queue for calls that suddenly become slow.</summary>
    private const int MaxEvents = 2048;

    private long _periodStart = clock();
    private long _done;
    private long _doneBefore;
    private long _busySince;
    private long _busy;
    private long _epochLimit = 4L * least;
    private long _maxRead;

    /// <summary>The number of received events that have no result yet.</summary>
    public long Pending { get; private set; }

    public void Add() => _busySince = Pending++ == 0 ? clock() : _busySince;

    public void Remove(int events)
    {
        var now = clock();
        if (now - _periodStart > Target)
            (_doneBefore, _done, _periodStart) = (_done * Target / (now - _periodStart), 0, now);

        (Pending, _done) = (Pending - events, _done + events);
        _busy += Pending == 0 ? now - _busySince : 0;
    }

    /// <summary>How many more events the silo may read now.</summary>
    /// <param name="read">How many it has read in this epoch.</param>
    public long LimitAfter(long read)
    {
        _maxRead = Math.Max(_maxRead, read);
        var room = Math.Max(2L * least, Math.Min(MaxEvents, Math.Max(_done, _doneBefore)));

        // Waiting until half is free avoids a read for each call.
        return Pending > room / 2 ? 0 : isIndirect ? Math.Max(0, _epochLimit - read) : room - Pending;
    }

    /// <summary>Sets the size of the next epoch by how long the calls of this one took.</summary>
    public void EndEpoch()
    {
        _epochLimit = _busy > 2 * Target ? Math.Max(least, (long)(_epochLimit * (2.0 * Target / _busy)))
            : _busy < Target && _maxRead >= _epochLimit ? 2 * _epochLimit
            : _epochLimit;
        (_busy, _maxRead) = (0, 0);
    }
}
