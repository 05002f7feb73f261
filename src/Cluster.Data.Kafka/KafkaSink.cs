using System.Globalization;
using System.Reflection;
using System.Text;
using System.Text.Json;
using Cluster.Data.Pipelines;
using Cluster.Streams;
using Cluster.Streams.Pipelines;
using Confluent.Kafka;

namespace Cluster.Data.Kafka;

/// <summary>Produces a message for each item. An epoch that is published again is produced again, with the same ids.</summary>
internal sealed class KafkaSink<T>(KafkaOutput<T> topic, StreamOutput output, KafkaClients clients) : IStreamSink<T>
{
    /// <summary>librdkafka queues 100,000 messages at most.</summary>
    private const int AtOnce = 10_000;

    private readonly IReadOnlyDictionary<string, string> _settings = clients.SettingsOf(topic.Brokers);
    private readonly JsonSerializerOptions _options = EventJson.Create();
    private readonly PropertyInfo? _key = topic.Key is null ? null : typeof(T).GetProperty(topic.Key, BindingFlags.Public | BindingFlags.Instance | BindingFlags.IgnoreCase)
        ?? throw new ClusterException($"{TypeNames.Of(typeof(T))} has no property {topic.Key} for the keys of {topic.Topic}. It has {string.Join(", ", typeof(T).GetProperties().Select(property => property.Name))}.");

    private IProducer<string?, byte[]>? _producer;
    private long _published;

    public ValueTask<long> LastPublishedAsync(CancellationToken cancellationToken) => new(_published);

    public async ValueTask PublishAsync(long epoch, IReadOnlyList<T> items, CancellationToken cancellationToken)
    {
        var producer = _producer ??= clients.Producer(_settings);
        try
        {
            foreach (var some in epoch > _published ? items.Index().Chunk(AtOnce) : [])
            {
                await Task.WhenAll(some.Select(one => producer.ProduceAsync(topic.Topic, MessageOf(one.Item, $"{output.Life:N}.{output.Number}.{epoch}.{one.Index}"), cancellationToken))).ConfigureAwait(false);
            }
        }
        catch (KafkaException e)
        {
            throw new ClusterException($"The topic {topic.Topic} cannot be written: {e.Message}. Check that it exists, and that the brokers of ConnectionStrings:{topic.Brokers} run.", e);
        }

        _published = epoch;
    }

    public ValueTask DisposeAsync()
    {
        _producer?.Dispose();
        return default;
    }

    private Message<string?, byte[]> MessageOf(T item, string id) => new()
    {
        Key = _key?.GetValue(item) is { } key ? Convert.ToString(key, CultureInfo.InvariantCulture) : null,
        Value = item is string text ? Encoding.UTF8.GetBytes(text) : JsonSerializer.SerializeToUtf8Bytes(item, _options),
        Headers = [new Header("cluster-id", Encoding.UTF8.GetBytes(id))],
    };
}
