using System.Collections.Concurrent;
using Cluster.Data.Pipelines;
using Cluster.Streams.Protocol;

namespace Cluster.Streams.Pipelines;

/// <summary>The sinks of a stream as one driver uses them, with the policy for results that they refuse.</summary>
internal sealed class StreamSinks(StreamCode code, IConnections connections) : IAsyncDisposable
{
    private readonly ConcurrentDictionary<int, Publisher> _publishers = [];

    // Kafka would get an epoch again when a later sink makes the driver repeat it.
    private readonly Dictionary<int, long> _published = [];

    /// <summary>How many results each output has published.</summary>
    public long[] Counts { get; } = new long[code.Outputs.Count];

    /// <summary>The sinks that are open. Any thread may ask.</summary>
    public IEnumerable<object> Open => _publishers.Values.Select(publisher => publisher.Sink);

    /// <summary>The outputs of results, or those of dead letters.</summary>
    public IEnumerable<int> Outputs(bool ofLetters) =>
        Enumerable.Range(0, code.Outputs.Count).Where(output => code.Outputs[output].TakesDeadLetters == ofLetters);

    public async Task<SinkEpochs> LastPublishedAsync(CancellationToken cancellationToken)
    {
        var (any, appended) = (0L, 0L);
        foreach (var publisher in Enumerable.Range(0, code.Outputs.Count).Select(PublisherOf))
        {
            var last = await publisher.LastPublishedAsync(cancellationToken).ConfigureAwait(false);
            (any, appended) = (Math.Max(any, last), Math.Max(appended, publisher.Appends ? last : 0));
        }

        return new SinkEpochs(any, appended, _publishers.Values.Any(publisher => publisher.ForgetsEpochs));
    }

    /// <summary>Publishes a record's epoch to one sink, or returns the results that must be set aside first.</summary>
    /// <exception cref="HeldException">The sink refuses a result, and the policy is to wait.</exception>
    public async Task<Refusal?> PublishAsync(
        int output, StreamRecord record, IReadOnlyList<byte[]> documents, CancellationToken cancellationToken)
    {
        if (_published.GetValueOrDefault(output) == record.Epoch)
            return null;

        var (slot, isLetters) = (code.SinkSlots[output], code.Outputs[output].TakesDeadLetters);
        List<DeadLetter> letters = isLetters
            ? [.. Outputs(ofLetters: false).SelectMany(other => LettersOf(other, RefusedBy(other), []))]
            : [];
        Dictionary<int, string> refused;
        try
        {
            var without = RefusedBy(output).Select(result => result.Index).ToHashSet();
            var stamps = documents.SelectMany(document => StoredSections.Read(document, StoredSections.StampSlot(slot))).ToList();
            refused = await PublisherOf(output).PublishAsync(record.Epoch, PartsOf(output), stamps, without, letters, cancellationToken)
                .ConfigureAwait(false);
        }
        catch
        {
            // Open a new sink for the next attempt, because this one's connection may be broken.
            if (_publishers.TryRemove(output, out var broken))
                await broken.DisposeAsync().ConfigureAwait(false);

            throw;
        }

        if (refused.Count == 0)
        {
            _published[output] = record.Epoch;
            Counts[output] += PublisherOf(output).Count;
            return null;
        }

        var policy = new BadEvents(code.HasDeadLetters && !isLetters, record.Skipped);
        var results = refused.OrderBy(result => result.Key).Select(result => new RefusedResult(slot, result.Key, result.Value)).ToList();
        var all = results.Zip(LettersOf(output, results, letters), (result, letter) => (Result: result, Letter: letter)).ToList();
        var allowed = all.FindAll(one => policy.Allows(one.Letter));
        return allowed.Count > 0
            ? new Refusal([.. allowed.Select(one => one.Result)], allowed[^1].Letter)
            : throw new HeldException(all[0].Letter);

        List<RefusedResult> RefusedBy(int sink) => [.. record.Refused.Where(result => result.Slot == code.SinkSlots[sink])];

        IEnumerable<byte[]> PartsOf(int sink) => documents.SelectMany(document => StoredSections.Read(document, code.SinkSlots[sink]));

        List<DeadLetter> LettersOf(int sink, List<RefusedResult> chosen, List<DeadLetter> added)
        {
            var textOf = chosen.Count > 0 ? PublisherOf(sink).TextsOf(PartsOf(sink), added, code.Json) : null;
            return chosen.ConvertAll(result => new DeadLetter(
                textOf!(result.Index),
                $"result {result.Index + 1} of epoch {record.Epoch} for {StreamPieces.TitleOf((Node)code.Outputs[sink])}",
                result.Error));
        }
    }

    public async ValueTask DisposeAsync()
    {
        foreach (var publisher in _publishers.Values)
            await publisher.DisposeAsync().ConfigureAwait(false);
    }

    private Publisher PublisherOf(int output) =>
        _publishers.GetValueOrDefault(output) ?? (_publishers[output] = code.Outputs[output].Open(connections, output));
}

/// <summary>What the sinks have, from this stream or an earlier one of its name.</summary>
/// <param name="Any">The last epoch that a sink has, or 0.</param>
/// <param name="Appended">The last epoch that an appending sink has, or 0.</param>
/// <param name="IsIncomplete">Whether a sink cannot say.</param>
internal readonly record struct SinkEpochs(long Any, long Appended, bool IsIncomplete);
