using System.Collections.Concurrent;
using System.Text.Json;
using Cluster.Silo.Tables;
using Cluster.Streams;
using Microsoft.Extensions.DependencyInjection;

namespace Cluster.Silo.Streams.Mirrors;

/// <summary>Gives each copy its part of an epoch.</summary>
internal sealed class MirrorSink(MirrorOutput sink, StreamOutput output, TableCatalog catalog, IServiceProvider services)
    : IStreamSink<RowChange<DatabaseRow>>
{
    private readonly ConcurrentDictionary<string, CopyWriter> _writers = new(StringComparer.OrdinalIgnoreCase);
    private bool _isLoaded;

    /// <summary>The copies that the sink has stopped, and why.</summary>
    public IReadOnlyDictionary<string, string> Problems => _writers.Select(one => (one.Key, one.Value.Problem))
        .Where(one => one.Problem is not null).ToDictionary(one => one.Key, one => one.Problem!, StringComparer.OrdinalIgnoreCase);

    public async ValueTask<long> LastPublishedAsync(CancellationToken cancellationToken)
    {
        // Only the tables know whether they are copies of a schema's tables.
        var entries = sink.Schemas is [] ? [] : await catalog.ListAsync(cancellationToken);
        var managed = entries.Where(entry => entry.IsManaged).Select(entry => entry.Name);
        var last = 0L;
        foreach (var name in sink.Tables.Union(managed, StringComparer.OrdinalIgnoreCase))
            last = Math.Max(last, await WriterOf(name).LoadAsync(cancellationToken));

        _isLoaded = true;
        return last;
    }

    public async ValueTask PublishAsync(long epoch, IReadOnlyList<RowChange<DatabaseRow>> items, CancellationToken cancellationToken)
    {
        if (!_isLoaded)
            await LastPublishedAsync(cancellationToken);

        // The events that 0.4.0 stored begin with no names, and have the numbers of the plan.
        var (names, changes) = (sink.Tables, new OrderedDictionary<string, List<RowChange<DatabaseRow>>>(StringComparer.OrdinalIgnoreCase));
        foreach (var item in items)
        {
            switch (item.After ?? item.Before)
            {
                case { Table: MirrorEvents.Names, Layout: { } json }:
                    names = JsonSerializer.Deserialize<string[]>(json)!;
                    break;
                case { Table: MirrorEvents.Ends }:
                    Array.ForEach(names, name => changes.TryAdd(name, []));
                    break;
                case { Table: >= 0 and var number }:
                    (changes.TryGetValue(names[number], out var own) ? own : changes[names[number]] = []).Add(item);
                    break;
            }
        }

        var isPartial = items is [.., { After.Table: MirrorEvents.Continues }];
        foreach (var (name, own) in changes)
            await WriterOf(name).PublishAsync(epoch, own, isPartial, cancellationToken);
    }

    public async ValueTask DisposeAsync() => await Task.WhenAll(_writers.Values.Select(writer => writer.DisposeAsync().AsTask()));

    private CopyWriter WriterOf(string name) =>
        _writers.GetOrAdd(name, _ => ActivatorUtilities.CreateInstance<CopyWriter>(services, name, sink, output));
}
