namespace Cluster.Streams;

/// <summary>The values of a Kafka topic's messages: JSON, or text for <c>string</c>. The silos need the package <c>Cluster.Data.Kafka</c>.</summary>
/// <param name="Brokers">The name of a connection string of the silos, which lists the bootstrap servers.</param>
/// <param name="Topic">The topic, which must exist. It is read from its oldest message.</param>
public sealed record KafkaTopic<T>(string Brokers, string Topic) : StreamSource<T>;
