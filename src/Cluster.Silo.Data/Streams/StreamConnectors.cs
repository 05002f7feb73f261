using Cluster.Silo.Stores;
using Cluster.Silo.Streams.Inputs;
using Cluster.Silo.Streams.Inputs.Changes;
using Cluster.Silo.Streams.Inputs.Delta;
using Cluster.Silo.Streams.Mirrors;
using Cluster.Silo.Streams.Outputs;
using Cluster.Silo.Streams.Sql.Sinks;
using Cluster.Silo.Streams.Sql.Sources;
using Cluster.Streams;
using Microsoft.Extensions.DependencyInjection;

namespace Cluster.Silo.Streams;

/// <summary>
/// Maps the descriptions of sources and sinks to their implementations.
/// <para>To add one:</para>
/// <list type="number">
/// <item>Describe it with a record in <c>src/Cluster/Streams/Sources</c> (or <c>Sinks</c>) that derives from <see cref="StreamSource{T}"/>
/// (or <see cref="StreamSink{T}"/>), such as <c>record TextFiles(string Path) : StreamSource&lt;string&gt;</c>. It travels as JSON, so its
/// properties are plain values, and lists and records of these.</item>
/// <item>Implement <see cref="IStreamSource{T}"/> in <c>Inputs</c>, or <see cref="IStreamSink{T}"/> in <c>Outputs</c>. The constructor
/// takes the description, whatever services of the silo it needs and, if it is a sink's, the <see cref="StreamOutput"/>.</item>
/// <item>Add a line below. A description with a type parameter has an implementation with the same one: <c>[typeof(JsonFiles&lt;&gt;)] =
/// typeof(JsonFileSource&lt;&gt;)</c>.</item>
/// </list>
/// </summary>
internal static class StreamConnectors
{
    private static readonly Dictionary<Type, Type> Sources = new()
    {
        [typeof(TextFiles)] = typeof(TextFileSource),
        [typeof(CsvFiles<>)] = typeof(CsvFileSource<>),
        [typeof(JsonFiles<>)] = typeof(JsonFileSource<>),
        [typeof(TableRows<>)] = typeof(TableSource<>),
        [typeof(PostgresRows<>)] = typeof(PostgresRowSource<>),
        [typeof(PostgresChanges<>)] = typeof(PostgresChangeSource<>),
        [typeof(PostgresTables)] = typeof(PostgresTextSource),
        [typeof(PostgresTables<>)] = typeof(PostgresRecordSource<>),
        [typeof(ViewChanges<>)] = typeof(ViewChangeSource<>),
        [typeof(RegisterChanges<>)] = typeof(RegisterSource<>),
        [typeof(NumberSequence)] = typeof(NumberSource),
        [typeof(PushedEvents<>)] = typeof(PushedEventSource<>),
    };

    private static readonly Dictionary<Type, Type> Sinks = new()
    {
        [typeof(TextOutput)] = typeof(TextFileSink),
        [typeof(CsvOutput<>)] = typeof(CsvFileSink<>),
        [typeof(JsonOutput<>)] = typeof(JsonFileSink<>),
        [typeof(PostgresOutput<>)] = typeof(PostgresSink<>),
        [typeof(RegisterOutput<>)] = typeof(RegisterSink<>),
        [typeof(TableOutput<>)] = typeof(TableSink<>),
        [typeof(KeyedTableOutput<>)] = typeof(TableSink<>),
        [typeof(MirrorOutput)] = typeof(MirrorSink),
    };

    /// <summary>Creates the source for a description.</summary>
    public static IStreamSource<T> Create<T>(StreamSource<T> source, IServiceProvider services)
    {
        if (source is SqlSource followed)
            return (IStreamSource<T>)SqlSources.Create(followed, services);

        var made = ActivatorUtilities.CreateInstance(services, Implementation(Sources, source.GetType(), services), source);
        return (made as FileSource<T>)?.Stored?.Invoke(services.GetRequiredService<FileStores>()) ?? (IStreamSource<T>)made;
    }

    /// <summary>Creates the sink for a description.</summary>
    public static IStreamSink<T> Create<T>(StreamSink<T> sink, StreamOutput output, IServiceProvider services) => sink is SqlSink rows
        ? (IStreamSink<T>)SqlSinks.Create(rows, output, services)
        : (IStreamSink<T>)ActivatorUtilities.CreateInstance(services, Implementation(Sinks, sink.GetType(), services), sink, output);

    private static Type Implementation(Dictionary<Type, Type> known, Type description, IServiceProvider services)
    {
        var definition = description.IsGenericType ? description.GetGenericTypeDefinition() : description;
        var implementation = known.GetValueOrDefault(definition)
            ?? services.GetServices<AddedConnector>().FirstOrDefault(added => added.Description == definition)?.Implementation
            ?? throw new MissingConnectorException(
                "This silo has no Kafka client. "
                + "Add the package Cluster.Data.Kafka to the silos' project, and call siloBuilder.AddKafkaStreams().");
        return description.IsGenericType ? implementation.MakeGenericType(description.GetGenericArguments()) : implementation;
    }
}

internal sealed class MissingConnectorException(string message) : InvalidOperationException(message);

/// <summary>A source or a sink that an optional package implements.</summary>
internal sealed record AddedConnector(Type Description, Type Implementation);
