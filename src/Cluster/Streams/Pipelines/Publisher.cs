using System.Text.Json;
using Cluster.Data.Pipelines;

namespace Cluster.Streams.Pipelines;

/// <summary>A sink that keeps the newest result of each place.</summary>
internal interface IStreamTable<T> : IStreamSink<T>
{
    /// <summary>As <see cref="IKeyedSink{T}"/> does, with places for keys. Results without a place are all kept.</summary>
    ValueTask PublishAsync(long epoch, IReadOnlyList<KeyValuePair<byte[], T>> items, IEnumerable<byte[]> removed);
}

/// <summary>Publishes an output's results to its sink. A result is identified by its index among all results of its epoch.</summary>
internal abstract class Publisher : IAsyncDisposable
{
    /// <summary>The prefix of a retraction's place.</summary>
    public const byte Removed = 0xFF;

    /// <summary>The prefix of a place that several results may share without replacing each other.</summary>
    public const byte Appended = 0xFE;

    /// <summary>The number of results in the last published epoch, excluding retractions.</summary>
    public int Count { get; protected set; }

    public abstract object Sink { get; }

    /// <inheritdoc cref="IStreamSink{T}.Appends"/>
    public abstract bool Appends { get; }

    /// <inheritdoc cref="IStreamSink{T}.ForgetsEpochs"/>
    public abstract bool ForgetsEpochs { get; }

    /// <summary>The sink's last epoch, from this stream or an earlier one with the same name, or 0.</summary>
    public abstract ValueTask<long> LastPublishedAsync(CancellationToken cancellationToken);

    /// <summary>Publishes an epoch. If the sink refuses results, it publishes nothing and returns the reasons by the indexes.</summary>
    /// <param name="epoch">The epoch.</param>
    /// <param name="parts">The serialized results from the silos.</param>
    /// <param name="stamps">The <see cref="StampList"/> of each part. Without any, the parts follow each other.</param>
    /// <param name="without">The results to leave out.</param>
    /// <param name="letters">Further results, for a sink of dead letters.</param>
    /// <param name="cancellationToken">Cancels the attempt.</param>
    public abstract Task<Dictionary<int, string>> PublishAsync(
        long epoch, IEnumerable<byte[]> parts, IReadOnlyList<byte[]> stamps, IReadOnlySet<int> without, IReadOnlyList<DeadLetter> letters,
        CancellationToken cancellationToken);

    /// <summary>Returns a function that formats a result, given its index.</summary>
    public abstract Func<int, string> TextsOf(IEnumerable<byte[]> parts, IReadOnlyList<DeadLetter> letters, JsonSerializerOptions options);

    public abstract ValueTask DisposeAsync();
}

/// <inheritdoc cref="Publisher"/>
internal sealed class Publisher<T>(IStreamSink<T> sink) : Publisher
{
    private readonly Codec<T> _rows = new CodecSet(forKeys: false).Get<T>();

    public override object Sink => sink;

    public override bool Appends => sink.Appends;

    public override bool ForgetsEpochs => sink.ForgetsEpochs;

    public override ValueTask<long> LastPublishedAsync(CancellationToken cancellationToken) => sink.LastPublishedAsync(cancellationToken);

    public override async Task<Dictionary<int, string>> PublishAsync(
        long epoch, IEnumerable<byte[]> parts, IReadOnlyList<byte[]> stamps, IReadOnlySet<int> without, IReadOnlyList<DeadLetter> letters,
        CancellationToken cancellationToken)
    {
        var all = Read(parts, letters);
        var removed = all.FindAll(result => result.Key is [Removed, ..]);
        var order = stamps.Count > 0 ? StampList.Merge(stamps).Select(result => result.Index) : Enumerable.Range(0, all.Count);
        var indexes = order.Where(index => all[index].Key is not [Removed, ..] && !without.Contains(index)).ToList();
        var shortened = new HashSet<int>();
        while (indexes.Count + removed.Count > 0)
        {
            try
            {
                await PublishAsync(epoch, indexes.ConvertAll(index => all[index]), removed, cancellationToken).ConfigureAwait(false);
                break;
            }
            catch (BadResultsException e)
            {
                // A dead letter contains an event that another sink rejected, so this sink may reject it too. Retry with it shortened.
                var refused = e.Refused.ToDictionary(result => indexes[result.Key], result => result.Value);
                var whole = refused.Keys.Where(index => all[index].Value is DeadLetter && shortened.Add(index)).ToList();
                whole.ForEach(index => all[index] = new([], (T)(object)BadEvents.Shorten((DeadLetter)(object)all[index].Value!)));
                if (whole.Count == 0)
                    return refused;
            }
        }

        Count = indexes.Count;
        return [];
    }

    public override Func<int, string> TextsOf(IEnumerable<byte[]> parts, IReadOnlyList<DeadLetter> letters, JsonSerializerOptions options)
    {
        var all = Read(parts, letters);
        return index => BadEvents.TextOf(all[index].Value, options);
    }

    public override ValueTask DisposeAsync() => sink.DisposeAsync();

    private ValueTask PublishAsync(
        long epoch, List<KeyValuePair<byte[], T>> items, List<KeyValuePair<byte[], T>> removed, CancellationToken cancellationToken)
    {
        if (sink is IStreamTable<T> table)
            return table.PublishAsync(epoch, items, removed.Select(result => result.Key[1..]));

        var values = items.ConvertAll(result => result.Value);
        return removed.Count > 0
            ? ((IKeyedSink<T>)sink).PublishAsync(epoch, values, removed.ConvertAll(result => result.Value), cancellationToken)
            : sink.PublishAsync(epoch, values, cancellationToken);
    }

    private List<KeyValuePair<byte[], T>> Read(IEnumerable<byte[]> parts, IReadOnlyList<DeadLetter> letters)
    {
        var items = new List<KeyValuePair<byte[], T>>();
        var reader = new RowReader();
        foreach (var part in parts)
        {
            reader.Load(part);
            while (!reader.IsAtEnd)
            {
                var place = reader.Read(reader.ReadCount()).ToArray();
                items.Add(new(place, _rows.Read(reader)));
            }
        }

        items.AddRange(letters.Cast<T>().Select(letter => KeyValuePair.Create(Array.Empty<byte>(), letter)));
        return items;
    }
}
