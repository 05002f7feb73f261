using System.Globalization;
using System.Text;
using System.Text.Json;
using Cluster.Data.Pipelines;
using Cluster.Silo.Files.Records;
using Cluster.Streams;
using Confluent.Kafka;
using ErrorCode = Confluent.Kafka.ErrorCode;

namespace Cluster.Data.Kafka;

/// <summary>A topic. Each partition is a part, and the offset of its next message is the position.</summary>
internal sealed class KafkaSource<T>(KafkaTopic<T> topic, KafkaClients clients, TimeProvider time) : IStreamSource<T>
{
    private static readonly TimeSpan Patience = TimeSpan.FromSeconds(5);

    /// <summary>How often the brokers are asked for new partitions.</summary>
    private static readonly TimeSpan Period = TimeSpan.FromSeconds(10);

    private readonly IReadOnlyDictionary<string, string> _settings = clients.SettingsOf(topic.Brokers);
    private IReadOnlyList<string> _parts = [];
    private long _asked;

    public async ValueTask<IReadOnlyList<string>> FindPartsAsync(CancellationToken cancellationToken)
    {
        if (_parts.Count == 0 || time.GetElapsedTime(_asked) > Period)
        {
            (_parts, _asked) = (await Task.Run(FindPartitions, cancellationToken).ConfigureAwait(false), time.GetTimestamp());
        }

        return _parts;
    }

    public ValueTask<IStreamReader<T>> OpenAsync(string part, string? position, CancellationToken cancellationToken)
    {
        var next = position is null ? Offset.Beginning.Value : long.Parse(position, CultureInfo.InvariantCulture);
        var (consumer, first) = (clients.Consumer(_settings), new TopicPartitionOffset(topic.Topic, int.Parse(part, CultureInfo.InvariantCulture), next));
        consumer.Assign(first);
        return new(new Reader(consumer, first, topic.Brokers));
    }

    private List<string> FindPartitions()
    {
        try
        {
            using var admin = clients.Admin(_settings);
            var found = admin.GetMetadata(topic.Topic, Patience).Topics[0];
            return found.Error.IsError ? throw new KafkaException(found.Error) : found.Partitions.ConvertAll(partition => partition.PartitionId.ToString(CultureInfo.InvariantCulture));
        }
        catch (KafkaException e)
        {
            throw new ClusterException($"The topic {topic.Topic} cannot be read: {e.Message}. Check that it exists, and that the brokers of ConnectionStrings:{topic.Brokers} run.", e);
        }
    }

    private sealed class Reader(IConsumer<Ignore, byte[]> consumer, TopicPartitionOffset first, string brokers) : IStreamReader<T>
    {
        private const int MostBytes = 4 << 20;
        private readonly JsonRecord _record = new(typeof(T), JsonOrigin.Input);
        private long _next = first.Offset;
        private bool _isAtEnd;

        public string Position => _next.ToString(CultureInfo.InvariantCulture);

        public ValueTask<bool> ReadAsync(ICollection<T> events, int limit, CancellationToken cancellationToken)
        {
            for (var bytes = 0; limit > 0 && bytes < MostBytes && Consume() is { } result; limit--)
            {
                // A message without a value deletes its key from a compacted topic, and is no event.
                if (result.Message?.Value is { } value)
                {
                    events.Add(Read(value, result.Offset));
                    bytes += value.Length;
                }

                _isAtEnd = result.IsPartitionEOF;
                _next = result.Offset.Value + (_isAtEnd ? 0 : 1);
            }

            return new(!_isAtEnd);
        }

        public ValueTask DisposeAsync()
        {
            consumer.Dispose();
            return default;
        }

        private ConsumeResult<Ignore, byte[]>? Consume()
        {
            try
            {
                return consumer.Consume(TimeSpan.Zero);
            }
            catch (ConsumeException e) when (e.Error.Code is ErrorCode.Local_AutoOffsetReset or ErrorCode.OffsetOutOfRange)
            {
                throw new ClusterException(
                    $"Kafka no longer has offset {_next} of {first.Topic}, partition {first.Partition.Value}. To go on without the deleted messages, set Cluster:Kafka:{brokers}:auto_offset_reset to earliest.", e);
            }
        }

        private T Read(byte[] value, long offset)
        {
            try
            {
                var item = typeof(T) == typeof(string) ? Encoding.UTF8.GetString(value) : _record.Parse(value);
                return (T)(item ?? throw new JsonException("It is null."));
            }
            catch (JsonException e)
            {
                throw new ClusterException(
                    $"Offset {offset} of {first.Topic}, partition {first.Partition.Value}, does not fit {TypeNames.Of(typeof(T))}: {e.Message} "
                    + "Start a build that reads KafkaTopic<string> and parses the text itself; it goes on here.", e);
            }
        }
    }
}
