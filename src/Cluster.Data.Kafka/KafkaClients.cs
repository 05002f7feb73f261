using Confluent.Kafka;
using Microsoft.Extensions.Configuration;
using Microsoft.Extensions.Logging;

namespace Cluster.Data.Kafka;

/// <summary>Makes Kafka clients from the silo's configuration, and sends their messages to the silo's log.</summary>
internal sealed partial class KafkaClients(IConfiguration configuration, ILogger<KafkaClients> logger)
{
    /// <exception cref="ClusterException">There is no such connection string.</exception>
    public IReadOnlyDictionary<string, string> SettingsOf(string brokers)
    {
        // Shells allow no dots in the names of variables.
        var settings = configuration.GetSection($"Cluster:Kafka:{brokers}").GetChildren().ToDictionary(setting => setting.Key.Replace('_', '.').ToLowerInvariant(), setting => setting.Value ?? "");
        settings["bootstrap.servers"] = configuration.GetConnectionString(brokers)
            ?? throw new ClusterException($"The silo has no connection string '{brokers}'. Set ConnectionStrings:{brokers} to Kafka's bootstrap servers, such as kafka-1:9092,kafka-2:9092.");
        return settings;
    }

    public IAdminClient Admin(IReadOnlyDictionary<string, string> settings) =>
        new AdminClientBuilder(new AdminClientConfig(settings.ToDictionary()) { AllowAutoCreateTopics = false }).SetLogHandler(Log).Build();

    /// <summary>A consumer for one partition. It joins no group and commits nothing: the stream's epochs hold the offsets.</summary>
    public IConsumer<Ignore, byte[]> Consumer(IReadOnlyDictionary<string, string> settings)
    {
        var config = new ConsumerConfig(settings.ToDictionary()) { EnableAutoCommit = false, EnablePartitionEof = true };
        config.GroupId ??= "cluster-streams";
        config.AutoOffsetReset ??= AutoOffsetReset.Error;
        config.QueuedMaxMessagesKbytes ??= 8 << 10;
        config.FetchQueueBackoffMs ??= 10;
        return new ConsumerBuilder<Ignore, byte[]>(config).SetLogHandler(Log).Build();
    }

    public IProducer<string?, byte[]> Producer(IReadOnlyDictionary<string, string> settings)
    {
        var config = new ProducerConfig(settings.ToDictionary()) { EnableIdempotence = true, Acks = Acks.All };
        config.MessageTimeoutMs ??= 30_000;
        return new ProducerBuilder<string?, byte[]>(config).SetLogHandler(Log).Build();
    }

    private void Log(IClient client, LogMessage message) => Said(message.Level <= SyslogLevel.Error ? LogLevel.Warning : LogLevel.Debug, message.Message);

    [LoggerMessage(EventId = 1, Message = "Kafka: {Text}")]
    private partial void Said(LogLevel level, string text);
}
