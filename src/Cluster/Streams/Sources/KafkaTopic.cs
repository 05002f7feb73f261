namespace Cluster.Streams;

/// <summary>
/// A source that reads the message values of a Kafka topic, as JSON, or as plain text if the type is <c>string</c>. The silos need the
/// <c>Cluster.Data.Kafka</c> package.
/// </summary>
/// <param name="Brokers">The name of a connection string configured on the silos that lists the bootstrap servers.</param>
/// <param name="Topic">The topic, which must exist. It is read from its oldest message.</param>
public sealed record KafkaTopic<T>(string Brokers, string Topic) : StreamSource<T>;
