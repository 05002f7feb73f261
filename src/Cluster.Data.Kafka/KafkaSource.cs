using System.Globalization;
using Cluster.Silo.Streams.Inputs;
using Cluster.Streams;
using Confluent.Kafka;

namespace Cluster.Data.Kafka;

/// <summary>A topic. Each partition is a part, and the offset of its next message is the position.</summary>
internal sealed class KafkaSource<T>(KafkaTopic<T> topic, KafkaClients clients, TimeProvider time) : IJsonSource<T>
{
    /// <summary>How often the brokers are asked for new partitions, and for the topic's ID.</summary>
    private static readonly TimeSpan Period = TimeSpan.FromSeconds(10);

    private readonly IReadOnlyDictionary<string, string> _settings = clients.SettingsOf(topic.Brokers);
    private IReadOnlyList<string> _parts = [];
    private long _asked;
    private Task<string?>? _id;
    private long _idAsked;

    public Func<byte[], T>? Parse { get; set; }

    public async ValueTask<IReadOnlyList<string>> FindPartsAsync(CancellationToken cancellationToken)
    {
        if (_parts.Count == 0 || time.GetElapsedTime(_asked) > Period)
        {
            var partitions = await clients.FindPartitionsAsync(topic.Brokers, topic.Topic, cancellationToken).ConfigureAwait(false);
            (_parts, _asked) = (partitions.ConvertAll(partition => partition.ToString(CultureInfo.InvariantCulture)), time.GetTimestamp());
        }

        return _parts;
    }

    public ValueTask<IStreamReader<T>> OpenAsync(string part, string? position, CancellationToken cancellationToken) =>
        OpenAsync(part, position, null, cancellationToken);

    public ValueTask<IStreamReader<T>> OpenAsync(string part, string? position, string? origin, CancellationToken cancellationToken)
    {
        var next = position is null ? Offset.Beginning.Value : long.Parse(position, CultureInfo.InvariantCulture);
        var first = new TopicPartitionOffset(topic.Topic, int.Parse(part, CultureInfo.InvariantCulture), next);
        var log = new KafkaLog(origin, FindIdAsync(TimeSpan.Zero), () => FindIdAsync(Period));
        return new(new KafkaReader<T>(clients, _settings, topic.Brokers, first, log, time) { Parse = Parse });
    }

    /// <summary>The readers of a silo share each request.</summary>
    private Task<string?> FindIdAsync(TimeSpan maxAge)
    {
        if (_id is null || (_id.IsCompleted && time.GetElapsedTime(_idAsked) >= maxAge))
            (_id, _idAsked) = (clients.FindIdAsync(topic.Brokers, topic.Topic), time.GetTimestamp());

        return _id;
    }
}
