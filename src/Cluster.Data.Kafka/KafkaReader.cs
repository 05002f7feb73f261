using System.Globalization;
using System.Text;
using System.Text.Json;
using Cluster.Data.Pipelines;
using Cluster.Silo.Files.Records;
using Cluster.Streams;
using Confluent.Kafka;
using ErrorCode = Confluent.Kafka.ErrorCode;

namespace Cluster.Data.Kafka;

/// <summary>Reads one partition.</summary>
internal sealed class KafkaReader<T> : IStreamReader<T>
{
    private const int MaxBytes = 4 << 20;
    private static readonly TimeSpan ProbePeriod = TimeSpan.FromSeconds(1);
    private static readonly TimeSpan ProbeTimeout = TimeSpan.FromSeconds(3);
    private readonly JsonRecord _record = new(typeof(T), JsonOrigin.Input);
    private readonly List<long> _offsets = [];
    private readonly IConsumer<Ignore, byte[]> _consumer;
    private readonly TopicPartition _partition;
    private readonly string _brokers;
    private readonly string _group;
    private readonly bool _mayReset;
    private readonly KafkaLog _log;
    private readonly TimeProvider _time;
    private long _next;
    private bool _isAtEnd;
    private Task _probe = Task.CompletedTask;
    private long _probed;
    private long _confirmedAt;
    private volatile ProbedEnd? _end;

    /// <summary>The last connection error, until the partition's broker answers again.</summary>
    private volatile string? _failure;

    public KafkaReader(
        KafkaClients clients, IReadOnlyDictionary<string, string> settings, string brokers, TopicPartitionOffset first, KafkaLog log,
        TimeProvider time)
    {
        (_partition, _next, _brokers, _group) = (first.TopicPartition, first.Offset, brokers, KafkaClients.GroupOf(settings));
        (_log, _time, _probed) = (log, time, time.GetTimestamp());
        _confirmedAt = _probed;
        _mayReset = !settings.GetValueOrDefault("auto.offset.reset", "error").Equals("error", StringComparison.OrdinalIgnoreCase);
        _consumer = clients.Consumer(settings, cause => _failure = cause);
        _consumer.Assign(first);
    }

    public Func<byte[], T>? Parse { get; init; }

    public string Position => _next.ToString(CultureInfo.InvariantCulture);

    public string Origin => _log.Origin;

    public bool NeedsSkip => _log.NewId is not null;

    public string? Waiting { get; private set; }

    public DeadLetter? Bad { get; private set; }

    public string Title => $"{_partition.Topic}, partition {_partition.Partition.Value}";

    private string Truncated => $"Kafka has truncated {Title} before offset {_next}, and lost messages that the stream has read. "
        + $"To continue with those that replace them, set Cluster:Kafka:{_brokers}:auto_offset_reset to earliest.";

    public void PassBad()
    {
        (_next, Bad) = (NeedsSkip ? Offset.Beginning.Value : _next + 1, null);
        if (NeedsSkip)
        {
            _log.AcceptNewId();
            _consumer.Assign(new TopicPartitionOffset(_partition, Offset.Beginning));
            (_isAtEnd, _end) = (false, null);
        }
    }

    public string PlaceOf(int index) => $"{Title}, offset {_offsets[index]}";

    public TimeSpan CheckStaleness()
    {
        _confirmedAt = _end is { } end && end.Offset <= _next ? end.AskedAt : _confirmedAt;
        ProbeIfDue();
        return _time.GetElapsedTime(_confirmedAt);
    }

    public async ValueTask<bool> ReadAsync(ICollection<T> events, int limit, CancellationToken cancellationToken)
    {
        _offsets.Clear();
        var mayRead = Bad is null && await _log.CheckIdAsync().ConfigureAwait(false);
        if (_log.NewId is { } id)
        {
            // All partitions report the same event, so one skip passes them all.
            Bad = new(
                "a gap in the messages", $"{_partition.Topic}, topic ID {id}",
                "The topic was deleted and created again. Messages of the old one may be missing. "
                + "Skipping this event reads the new topic from its beginning, even if a running stream has just read some of it.");
        }

        var count = 0;
        bool MayContinue(int bytes) => Bad is null && count < limit && bytes < MaxBytes;
        for (var bytes = 0; mayRead && MayContinue(bytes) && Consume() is { } result; count++)
        {
            (_isAtEnd, _failure) = (result.IsPartitionEOF, null);

            // Skip tombstones, which only delete a key from a compacted topic.
            if (result.Message?.Value is { } value)
            {
                Add(events, value, result.Offset);
                bytes += value.Length;
            }

            _next = result.Offset.Value + (_isAtEnd || Bad is not null ? 0 : 1);
        }

        Waiting = count == 0 && Bad is null ? FindReasonToWait() : null;
        return !_isAtEnd && Waiting is null;
    }

    public async ValueTask DisposeAsync()
    {
        await _probe.ConfigureAwait(false);
        _consumer.Dispose();
    }

    /// <summary>A producer with a schema registry writes a zero and the schema's four-byte ID before each value.</summary>
    private static byte[] JsonOf(byte[] value) => value switch
    {
        [0, _, _, _, _, (byte)'{' or (byte)'[', ..] => value[5..],
        [0, _, _, _, _, ..] => throw new JsonException(
            "It has a schema registry's header, and no JSON object after it. Avro and Protobuf are not supported: copy the topic as JSON."),
        _ => value,
    };

    private void ProbeIfDue()
    {
        // The consumer does not report when a broker stops responding or recovers.
        if (_probe.IsCompleted && _time.GetElapsedTime(_probed) >= ProbePeriod)
        {
            _probed = _time.GetTimestamp();
            _probe = Task.Factory.StartNew(Probe, CancellationToken.None, TaskCreationOptions.LongRunning, TaskScheduler.Default);
        }
    }

    private string? FindReasonToWait()
    {
        ProbeIfDue();
        return _failure is { } cause ? KafkaClients.Failure(_brokers, Title, cause)
            : _isAtEnd && _consumer.GetWatermarkOffsets(_partition).High.Value > _next
                ? $"{Title} has messages from offset {_next} on that Kafka has not delivered yet, perhaps due to an open transaction."
            : null;
    }

    private void Probe()
    {
        try
        {
            _end = new ProbedEnd(_consumer.QueryWatermarkOffsets(_partition, ProbeTimeout).High.Value, _probed);
            _failure = null;
        }
        catch (KafkaException e)
        {
            _failure ??= e.Message;
        }
    }

    private ConsumeResult<Ignore, byte[]>? Consume()
    {
        try
        {
            var result = _consumer.Consume(TimeSpan.Zero);
            while (result?.Message is not null && !_log.TryAccept(_consumer, result, _next))
                (result, _isAtEnd) = (_consumer.Consume(TimeSpan.Zero), false);

            var isReplacement = result?.Message is not null && result.Offset.Value < _next;
            return isReplacement && !_mayReset ? throw new ClusterException(Truncated) : result;
        }
        catch (ConsumeException e) when (e.Message.Contains("truncation", StringComparison.OrdinalIgnoreCase))
        {
            throw new ClusterException(Truncated, e);
        }
        catch (ConsumeException e) when (e.Error.Code is ErrorCode.Local_AutoOffsetReset or ErrorCode.OffsetOutOfRange)
        {
            throw new ClusterException($"Kafka no longer has offset {_next} of {Title}. "
                + $"To continue without the deleted messages, set Cluster:Kafka:{_brokers}:auto_offset_reset to earliest.", e);
        }
        catch (ConsumeException e)
        {
            throw new ClusterException($"{Title} cannot be read: {e.Message.TrimEnd('.')}. The user needs Read on the topic and "
                + $"Describe on the group {_group}; Cluster:Kafka:{_brokers}:group_id names another group.", e);
        }
    }

    private void Add(ICollection<T> events, byte[] value, long offset)
    {
        try
        {
            var item = Parse is not null ? Parse(JsonOf(value))
                : typeof(T) == typeof(string) ? Encoding.UTF8.GetString(value)
                : _record.Parse(JsonOf(value));
            events.Add((T)(item ?? throw new JsonException("It is null.")));
            _offsets.Add(offset);
        }
        catch (Exception e) when (e is JsonException or InvalidOperationException or ArgumentException)
        {
            // The non-JSON exceptions come from field names that are not UTF-8, and from constructors that validate arguments.
            var error = $"The message does not fit {(Parse is null ? TypeNames.Of(typeof(T)) : "the stream's columns")}: {e.Message}";
            Bad = new(Encoding.UTF8.GetString(value), $"{Title}, offset {offset}", error);
        }
    }

    /// <summary>The partition's end offset, and a timestamp taken before it was requested.</summary>
    private sealed record ProbedEnd(long Offset, long AskedAt);
}
