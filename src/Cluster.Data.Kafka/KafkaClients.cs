using Confluent.Kafka;
using Confluent.Kafka.Admin;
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

    /// <exception cref="ClusterException">There is no such connection string, or the login is not supported.</exception>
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
        return NeedsTokenCallback(settings)
            ? throw new ClusterException(
                $"Cluster:Kafka:{brokers} asks for a login whose tokens the silo cannot get. Use TLS certificates, "
                + "PLAIN, SCRAM, or OAUTHBEARER with sasl_oauthbearer_method set to oidc. Amazon MSK offers SCRAM beside IAM.")
            : settings;
    }

    /// <summary>Asks the brokers for the partitions of a topic.</summary>
    /// <exception cref="ClusterException">There is no such topic, or no broker answers.</exception>
    public Task<List<int>> FindPartitionsAsync(string brokers, string topic, CancellationToken cancellationToken) => AskAsync(
        brokers, topic, (_, found) => Task.FromResult(found.Partitions.ConvertAll(partition => partition.PartitionId)), cancellationToken);

    /// <summary>Asks whether any partition of a topic has a message.</summary>
    /// <inheritdoc cref="FindPartitionsAsync"/>
    public Task<bool> HasMessagesAsync(string brokers, string topic, CancellationToken cancellationToken) => AskAsync(
        brokers, topic,
        (_, found) =>
        {
            using var consumer = Consumer(SettingsOf(brokers), _ => { });
            return Task.FromResult(found.Partitions
                .Select(partition => consumer.QueryWatermarkOffsets(new TopicPartition(topic, partition.PartitionId), MetadataTimeout))
                .Any(offsets => offsets.High > offsets.Low));
        },
        cancellationToken);

    /// <summary>Asks for the ID that tells a topic from an earlier one of its name. Brokers before Kafka 2.8 have none.</summary>
    /// <inheritdoc cref="FindPartitionsAsync"/>
    public Task<string?> FindIdAsync(string brokers, string topic) => AskAsync(
        brokers, topic,
        async (admin, _) =>
        {
            var found = await admin.DescribeTopicsAsync(TopicCollection.OfTopicNames([topic]), new() { RequestTimeout = MetadataTimeout })
                .ConfigureAwait(false);
            var id = found.TopicDescriptions[0].TopicId;
            return id is null or { MostSignificantBits.Value: 0, LeastSignificantBits.Value: 0 } ? null : id.ToString();
        },
        CancellationToken.None);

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

    /// <summary>Without a callback, librdkafka would wait for a token forever.</summary>
    private static bool NeedsTokenCallback(Dictionary<string, string> settings)
    {
        var mechanism = Lowered("sasl.mechanism") ?? Lowered("sasl.mechanisms");
        var getsTokens = Lowered("sasl.oauthbearer.method") is "oidc" || Lowered("enable.sasl.oauthbearer.unsecure.jwt") is "true";
        return Lowered("security.protocol") is "sasl_ssl" or "sasl_plaintext"
            && (mechanism, getsTokens) is ("oauthbearer", false) or ("aws_msk_iam", _);

        string? Lowered(string name) => settings.GetValueOrDefault(name)?.ToLowerInvariant();
    }

    /// <summary>Ignores "all brokers are down", which would overwrite the preceding error with the actual cause.</summary>
    private static void Report(Error error, Action<string> failed)
    {
        if (error.Code != ErrorCode.Local_AllBrokersDown)
            failed(error.Reason);
    }

    private Task<T> AskAsync<T>(
        string brokers, string topic, Func<IAdminClient, TopicMetadata, Task<T>> ask, CancellationToken cancellationToken) => Task.Run(
        async () =>
        {
            string? cause = null;
            try
            {
                using var admin = new AdminClientBuilder(SettingsOf(brokers)).SetLogHandler(Log)
                    .SetErrorHandler((_, error) => Report(error, reason => cause = reason)).Build();
                var found = admin.GetMetadata(topic, MetadataTimeout).Topics[0];
                return found.Error.Code switch
                {
                    ErrorCode.NoError => await ask(admin, found).ConfigureAwait(false),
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

    private void Log(IClient client, LogMessage message) =>
        Said(message.Level <= SyslogLevel.Error ? LogLevel.Warning : LogLevel.Debug, message.Message);

    [LoggerMessage(EventId = 1, Message = "Kafka: {Text}")]
    private partial void Said(LogLevel level, string text);
}
