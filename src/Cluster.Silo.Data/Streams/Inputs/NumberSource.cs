using System.Globalization;
using Cluster.Streams;

namespace Cluster.Silo.Streams.Inputs;

/// <summary>A sequence of numbers. Each part has those with one remainder.</summary>
internal sealed class NumberSource(NumberSequence numbers) : IStreamSource<long>
{
    private const int Parts = 12;

    public ValueTask<IReadOnlyList<string>> FindPartsAsync(CancellationToken cancellationToken) =>
        new([.. Enumerable.Range(0, Parts).Select(part => part.ToString(CultureInfo.InvariantCulture))]);

    public ValueTask<IStreamReader<long>> OpenAsync(string part, string? position, CancellationToken cancellationToken) =>
        new(new Reader(long.Parse(position ?? part, CultureInfo.InvariantCulture), numbers.Count));

    private sealed class Reader(long next, long count) : IStreamReader<long>
    {
        public string Position => next.ToString(CultureInfo.InvariantCulture);

        public ValueTask<bool> ReadAsync(ICollection<long> events, int limit, CancellationToken cancellationToken)
        {
            for (; limit > 0 && next < count; limit--, next += Parts)
                events.Add(next);

            return new(next < count);
        }

        public ValueTask DisposeAsync() => default;
    }
}
