namespace Cluster.Streams;

/// <summary>
/// A Kafka topic that gets a message for each item, at least once. A message that is repeated has the same header <c>cluster-id</c>. The silos need the package <c>Cluster.Data.Kafka</c>.
/// </summary>
/// <param name="Brokers">See <see cref="KafkaTopic{T}"/>.</param>
/// <param name="Topic">The topic, which must exist.</param>
/// <param name="Key">The property whose value is the message's key; null for no key.</param>
public sealed record KafkaOutput<T>(string Brokers, string Topic, string? Key = null) : StreamSink<T>;
