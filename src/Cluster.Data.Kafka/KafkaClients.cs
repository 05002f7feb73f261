using Confluent.Kafka;
using Microsoft.Extensions.Configuration;
using Microsoft.Extensions.Logging;
using ErrorCode = Confluent.Kafka.ErrorCode;

namespace Cluster.Data.Kafka;

/// <summary>Creates Kafka clients from the silo's configuration, and forwards their logs to the silo's log.</summary>
internal sealed partial class KafkaClients(IConfiguration configuration, ILogger<KafkaClients> logger)
{
    private static readonly TimeSpan MetadataTimeout = TimeSpan.FromSeconds(5);

    /// <summary>The consumers' group. They do not join it, but brokers check that the user may describe it.</summary>
    public static string GroupOf(IReadOnlyDictionary<string, string> settings) => settings.GetValueOrDefault("group.id", "cluster-streams");

    public static string Failure(string brokers, string topic, string cause) => $"Kafka does not serve {topic}: {cause.TrimEnd('.')}. "
        + $"Check that the brokers of ConnectionStrings:{brokers} run, and the settings in Cluster:Kafka:{brokers}.";

    /// <exception cref="ClusterException">There is no such connection string.</exception>
    public IReadOnlyDictionary<string, string> SettingsOf(string brokers)
    {
        // Underscores replace dots, which shells do not allow in variable names.
        var settings = configuration.GetSection($"Cluster:Kafka:{brokers}").GetChildren()
            .ToDictionary(setting => setting.Key.Replace('_', '.').ToLowerInvariant(), setting => setting.Value ?? "");
        settings["bootstrap.servers"] = configuration.GetConnectionString(brokers)
            ?? throw new ClusterException(
                $"The silo has no connection string '{brokers}'. "
                + $"Set ConnectionStrings:{brokers} to Kafka's bootstrap servers, such as kafka-1:9092,kafka-2:9092.");
        settings["allow.auto.create.topics"] = "false";
        return settings;
    }

    /// <summary>Asks the brokers for the partitions of a topic.</summary>
    /// <exception cref="ClusterException">There is no such topic, or no broker answers.</exception>
    public Task<List<int>> FindPartitionsAsync(string brokers, string topic, CancellationToken cancellationToken) => Task.Run(
        () =>
        {
            string? cause = null;
            try
            {
                using var admin = new AdminClientBuilder(SettingsOf(brokers)).SetLogHandler(Log)
                    .SetErrorHandler((_, error) => Report(error, reason => cause = reason)).Build();
                var found = admin.GetMetadata(topic, MetadataTimeout).Topics[0];
                return found.Error.Code switch
                {
                    ErrorCode.NoError => found.Partitions.ConvertAll(partition => partition.PartitionId),
                    ErrorCode.UnknownTopicOrPart => throw new ClusterException(
                        $"The brokers of ConnectionStrings:{brokers} have no topic {topic}. Check its spelling, or create it."),
                    _ => throw new KafkaException(found.Error),
                };
            }
            catch (KafkaException e)
            {
                throw new ClusterException(Failure(brokers, topic, e.Error.IsLocalError ? cause ?? e.Message : e.Message), e);
            }
        },
        cancellationToken);

    /// <summary>A consumer for one partition. It joins no group and commits nothing: the stream's epochs hold the offsets.</summary>
    public IConsumer<Ignore, byte[]> Consumer(IReadOnlyDictionary<string, string> settings, Action<string> failed)
    {
        var config = new ConsumerConfig(settings.ToDictionary()) { EnableAutoCommit = false, EnablePartitionEof = true };
        config.GroupId = GroupOf(settings);
        config.AutoOffsetReset ??= AutoOffsetReset.Error;
        config.QueuedMaxMessagesKbytes ??= 8 << 10;
        config.FetchQueueBackoffMs ??= 10;
        return new ConsumerBuilder<Ignore, byte[]>(config).SetLogHandler(Log).SetErrorHandler((_, error) => Report(error, failed)).Build();
    }

    public IProducer<string?, byte[]> Producer(IReadOnlyDictionary<string, string> settings, string partitioner, Action<string> failed)
    {
        var all = settings.ToDictionary();
        all.TryAdd("partitioner", partitioner);
        var config = new ProducerConfig(all) { EnableIdempotence = true, Acks = Acks.All };
        config.MessageTimeoutMs ??= 30_000;
        return new ProducerBuilder<string?, byte[]>(config).SetLogHandler(Log).SetErrorHandler((_, error) => Report(error, failed)).Build();
    }

    /// <summary>Ignores "all brokers are down", which would overwrite the preceding error with the actual cause.</summary>
    private static void Report(Error error, Action<string> failed)
    {
        if (error.Code != ErrorCode.Local_AllBrokersDown)
            failed(error.Reason);
    }

    private void Log(IClient client, LogMessage message) =>
        Said(message.Level <= SyslogLevel.Error ? LogLevel.Warning : LogLevel.Debug, message.Message);

    [LoggerMessage(EventId = 1, Message = "Kafka: {Text}")]
    private partial void Said(LogLevel level, string text);
}
