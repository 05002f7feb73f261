namespace Cluster.Streams;

/// <summary>
/// A sink that writes one message per item to a Kafka topic, at least once. Duplicates have the same <c>cluster-id</c> header. The silos
/// need the <c>Cluster.Data.Kafka</c> package.
/// </summary>
/// <param name="Brokers">See <see cref="KafkaTopic{T}"/>.</param>
/// <param name="Topic">The topic, which must exist.</param>
/// <param name="Key">The property to use as the message key, or null for no key.</param>
public sealed record KafkaOutput<T>(string Brokers, string Topic, string? Key = null) : StreamSink<T>;
