using System.Buffers.Binary;
using System.Text;
using Cluster.Silo.Storage.Log;
using Microsoft.Extensions.Logging;

namespace Cluster.Silo.Streams.Inputs.Pushed;

/// <summary>A silo's pushed events and their write-ahead log. All changes to <see cref="Kept"/> must go through this class.</summary>
internal sealed class EventJournal : IAsyncDisposable
{
    private const byte Event = 1;
    private const byte Forgotten = 2;
    private const int SegmentsBeforeSnapshot = 3;
    private readonly WriteAheadLog _log;
    private Task _durable = Task.CompletedTask;
    private Task _shortening = Task.CompletedTask;

    public EventJournal(string folder, ILogger logger)
    {
        _log = WriteAheadLog.Open(new PhysicalLogDirectory(folder), new WriteAheadLogOptions(), Replay, logger);
    }

    public KeptEvents Kept { get; } = new();

    /// <summary>Adds events. Completes when they and all earlier events are on disk.</summary>
    public Task AddAsync(IEnumerable<PushedEvent> events)
    {
        var last = _durable;
        foreach (var pushed in events.Where(Kept.Add))
            last = _log.AppendLaterAsync(Event, Encode(pushed.Log, pushed.Number, pushed.Content));

        _durable = last;
        _log.RequestFlush(last);
        return last;
    }

    /// <summary>Drops a log's events up to a sequence number. It is harmless if they reappear after a crash.</summary>
    public void Forget(string log, long through, Func<string, bool> hasEnded)
    {
        Kept.Forget(log, through);
        Kept.Drop(hasEnded);
        _ = _log.AppendLaterAsync(Forgotten, Encode(log, through, []));
        if (_log.SegmentCount >= SegmentsBeforeSnapshot && _shortening.IsCompleted)
        {
            _shortening = _log.SaveSnapshotAsync(
                () => [.. Kept.All.Select(pushed => new LogRecord(Event, Encode(pushed.Log, pushed.Number, pushed.Content)))]);
        }
    }

    public ValueTask DisposeAsync() => _log.DisposeAsync();

    private void Replay(byte kind, ReadOnlySpan<byte> payload)
    {
        var name = BinaryPrimitives.ReadInt32LittleEndian(payload);
        var log = Encoding.UTF8.GetString(payload.Slice(sizeof(int), name));
        var number = BinaryPrimitives.ReadInt64LittleEndian(payload[(sizeof(int) + name)..]);
        if (kind == Event)
            Kept.Add(new PushedEvent(log, number, payload[(sizeof(int) + name + sizeof(long))..].ToArray()));
        else
            Kept.Forget(log, number);
    }

    private static byte[] Encode(string log, long number, ReadOnlySpan<byte> content)
    {
        var name = Encoding.UTF8.GetByteCount(log);
        var record = new byte[sizeof(int) + name + sizeof(long) + content.Length];
        BinaryPrimitives.WriteInt32LittleEndian(record, name);
        Encoding.UTF8.GetBytes(log, record.AsSpan(sizeof(int)));
        BinaryPrimitives.WriteInt64LittleEndian(record.AsSpan(sizeof(int) + name), number);
        content.CopyTo(record.AsSpan(sizeof(int) + name + sizeof(long)));
        return record;
    }
}
