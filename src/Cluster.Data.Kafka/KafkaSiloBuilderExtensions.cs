using Cluster.Data.Kafka;
using Cluster.Silo.Streams;
using Cluster.Streams;
using Microsoft.Extensions.DependencyInjection;

namespace Orleans.Hosting;

/// <summary>Lets a silo's streams use Kafka.</summary>
public static class KafkaSiloBuilderExtensions
{
    /// <summary>
    /// Adds <see cref="KafkaTopic{T}"/> and <see cref="KafkaOutput{T}"/>; call it on all silos. <c>ConnectionStrings:NAME</c> lists the bootstrap servers, and the section
    /// <c>Cluster:Kafka:NAME</c> has further settings of librdkafka.
    /// </summary>
    public static ISiloBuilder AddKafkaStreams(this ISiloBuilder builder)
    {
        ArgumentNullException.ThrowIfNull(builder);
        builder.Services.AddSingleton<KafkaClients>();
        builder.Services.AddSingleton(new AddedConnector(typeof(KafkaTopic<>), typeof(KafkaSource<>)));
        builder.Services.AddSingleton(new AddedConnector(typeof(KafkaOutput<>), typeof(KafkaSink<>)));
        return builder;
    }
}
