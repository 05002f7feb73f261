using Cluster.Data.Kafka;
using Cluster.Silo.Compute;
using Cluster.Silo.Streams;
using Cluster.Streams;
using Microsoft.Extensions.DependencyInjection;

namespace Orleans.Hosting;

/// <summary>Extension methods that add Kafka support to a silo's streams.</summary>
public static class KafkaSiloBuilderExtensions
{
    /// <summary>
    /// Adds support for <see cref="KafkaTopic{T}"/> and <see cref="KafkaOutput{T}"/>. Call this on every silo.
    /// <c>ConnectionStrings:NAME</c> lists the bootstrap servers, and the <c>Cluster:Kafka:NAME</c> section holds additional librdkafka
    /// settings.
    /// </summary>
    public static ISiloBuilder AddKafkaStreams(this ISiloBuilder builder)
    {
        ArgumentNullException.ThrowIfNull(builder);
        builder.Services.AddSingleton(new WorkerPackage(AddKafkaStreams));
        builder.Services.AddSingleton<KafkaClients>();
        builder.Services.AddSingleton(new AddedConnector(typeof(KafkaTopic<>), typeof(KafkaSource<>)));
        builder.Services.AddSingleton(new AddedConnector(typeof(KafkaOutput<>), typeof(KafkaSink<>)));
        return builder;
    }
}
