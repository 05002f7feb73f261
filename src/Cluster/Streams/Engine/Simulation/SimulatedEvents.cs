using System.Globalization;
using Cluster.Data.Pipelines;
using Cluster.Streams.Pipelines;
using Cluster.Streams.Protocol;

namespace Cluster.Streams.Testing;

/// <summary>The sources and sinks of a simulated stream, which outlive its silos.</summary>
internal sealed class SimulatedEvents : IConnections
{
    private readonly List<object> _sources = [];
    private readonly Dictionary<string, int> _lengths = [];
    private readonly Dictionary<int, object> _sinks = [];

    /// <summary>Whether the producers are paused, so that all parts appear to be caught up.</summary>
    public bool IsPaused { get; set; }

    /// <summary>Whether the paused parts report that they are waiting.</summary>
    public bool IsWaiting { get; set; }

    /// <summary>
    /// Counts the clock jumps while the parts were waiting. A part that was not read meanwhile reports the wait at its next read.
    /// </summary>
    public int Waits { get; set; }

    public long? TimerClock { get; set; }

    public IServiceProvider? Services { get; init; }

    /// <summary>Selects the results that the sinks reject.</summary>
    public Func<object?, bool> Refuses { get; init; } = _ => false;

    /// <summary>Adds a source with the given parts.</summary>
    public EventStream<T> Add<T>(params IReadOnlyList<T>[] parts)
    {
        var number = _sources.Count;
        _sources.Add(new PartedSource<T>(this, parts));
        for (var i = 0; i < parts.Length; i++)
            _lengths.Add(new AssignedPart(number, i.ToString(CultureInfo.InvariantCulture), null).Key, parts[i].Count);

        return new(EventNode<T>.Of(new SimulatedSource<T>(number)));
    }

    /// <summary>Whether the record's positions cover all events.</summary>
    public bool AreRead(StreamRecord record) =>
        _lengths.All(part =>
            part.Value == 0 || record.Parts.GetValueOrDefault(part.Key)?.Position == part.Value.ToString(CultureInfo.InvariantCulture));

    /// <summary>An output's results: the latest for each key, ordered by time and key, followed by the results without a key.</summary>
    public IReadOnlyList<T> ResultsOf<T>(int output) => _sinks.TryGetValue(output, out var sink) ? ((KeepingSink<T>)sink).Results : [];

    /// <summary>All results of an output, in the order in which its sink received them.</summary>
    public IReadOnlyList<T> LogOf<T>(int output) => _sinks.TryGetValue(output, out var sink) ? ((KeepingSink<T>)sink).Log : [];

    public IStreamSource<T> Open<T>(StreamSource<T> source) => (IStreamSource<T>)_sources[((SimulatedSource<T>)source).Number];

    public IStreamSink<T> Open<T>(StreamSink<T> sink, int output)
    {
        if (!_sinks.TryGetValue(output, out var known))
            _sinks.Add(output, known = new KeepingSink<T>(Refuses));

        return (KeepingSink<T>)known;
    }

    private sealed class PartedSource<T>(SimulatedEvents owner, IReadOnlyList<IReadOnlyList<T>> parts) : IStreamSource<T>
    {
        public ValueTask<IReadOnlyList<string>> FindPartsAsync(CancellationToken cancellationToken) =>
            new([.. Enumerable.Range(0, parts.Count).Select(part => part.ToString(CultureInfo.InvariantCulture))]);

        public ValueTask<IStreamReader<T>> OpenAsync(string part, string? position, CancellationToken cancellationToken) =>
            new(new PartReader<T>(owner, part, parts[Number(part)], Number(position ?? "0")));

        private static int Number(string text) => int.Parse(text, CultureInfo.InvariantCulture);
    }

    private sealed class PartReader<T>(SimulatedEvents owner, string part, IReadOnlyList<T> events, int next) : IStreamReader<T>
    {
        private int _next = next;
        private int _first;
        private int _waits = owner.Waits;

        public string Position => _next.ToString(CultureInfo.InvariantCulture);

        public string? Waiting { get; private set; }

        public bool IsLoading => _next < events.Count;

        public string PlaceOf(int index) => $"event {_first + index + 1} of input {part}";

        public ValueTask<bool> ReadAsync(ICollection<T> read, int limit, CancellationToken cancellationToken)
        {
            Waiting = owner is { IsPaused: true, IsWaiting: true } || _waits != owner.Waits ? "The source waits." : null;
            (_first, _waits) = (_next, owner.Waits);
            for (var left = owner.IsPaused ? 0 : limit; left > 0 && _next < events.Count; left--)
                read.Add(events[_next++]);

            return new(!owner.IsPaused && _next < events.Count);
        }

        public ValueTask DisposeAsync() => default;
    }

    private sealed class KeepingSink<T>(Func<object?, bool> refuses) : IStreamTable<T>
    {
        private readonly SortedDictionary<byte[], T> _byPlace = new(Comparer<byte[]>.Create((x, y) => x.AsSpan().SequenceCompareTo(y)));
        private readonly List<T> _others = [];
        private long _last;
        private ulong _appended;

        public List<T> Log { get; } = [];

        public IReadOnlyList<T> Results => [.. _byPlace.Values, .. _others];

        public ValueTask<long> LastPublishedAsync(CancellationToken cancellationToken) => new(_last);

        public ValueTask PublishAsync(long epoch, IReadOnlyList<T> items, CancellationToken cancellationToken) =>
            PublishAsync(epoch, [.. items.Select(item => KeyValuePair.Create(Array.Empty<byte>(), item))], []);

        public ValueTask PublishAsync(long epoch, IReadOnlyList<KeyValuePair<byte[], T>> items, IEnumerable<byte[]> removed)
        {
            if (epoch <= _last)
                return default;

            if (items.Index().Where(item => refuses(item.Item.Value))
                .ToDictionary(item => item.Index, _ => "It is refused.") is { Count: > 0 } bad)
            {
                throw new BadResultsException(bad);
            }

            removed.ToList().ForEach(place => _byPlace.Remove(place));
            foreach (var (place, item) in items)
            {
                Log.Add(item);
                if (place.Length == 0)
                    _others.Add(item);
                else
                    _byPlace[place[0] == Publisher.Appended ? Numbered(place) : place] = item;
            }

            _last = epoch;
            return default;
        }

        public ValueTask DisposeAsync() => default;

        private byte[] Numbered(byte[] place)
        {
            var numbered = new RowWriter();
            numbered.Write(place);
            numbered.WriteNumber(_appended++);
            return numbered.Written.ToArray();
        }
    }
}

/// <summary>A source of a simulated stream, identified by its number.</summary>
internal sealed record SimulatedSource<T>(int Number) : StreamSource<T>;

/// <summary>Keeps the results of a simulated stream.</summary>
internal sealed record SimulatedSink<T> : StreamSink<T>;
