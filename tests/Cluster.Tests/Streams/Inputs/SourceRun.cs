using Cluster.Streams;

namespace Cluster.Tests.Streams.Inputs;

/// <summary>Reads a source as a stream does: opens newly found parts, and resumes known parts from their positions.</summary>
internal sealed class SourceRun<T>(Func<IStreamSource<T>> create) : IAsyncDisposable
{
    private readonly Dictionary<string, IStreamReader<T>> _readers = [];
    private IStreamSource<T> _source = create();

    public IReadOnlyCollection<IStreamReader<T>> Readers => _readers.Values;

    /// <summary>The event that a reader has stopped at.</summary>
    public DeadLetter? Bad => Readers.Select(reader => reader.Bad).SingleOrDefault(bad => bad is not null);

    public string? Waiting => Readers.Select(reader => reader.Waiting).FirstOrDefault(reason => reason is not null);

    /// <summary>Passes <see cref="Bad"/>, and returns whether only an operator may do that.</summary>
    public bool Skip()
    {
        var reader = Readers.Single(reader => reader.Bad is not null);
        var needsSkip = reader.NeedsSkip;
        reader.PassBad();
        return needsSkip;
    }

    /// <summary>Reads to the present end, or to a bad event.</summary>
    public Task<List<T>> ReadAsync() => ReadAsync(int.MaxValue);

    /// <summary>Reads at most <paramref name="limit"/> events from each part.</summary>
    public async Task<List<T>> ReadAsync(int limit)
    {
        var added = (await _source.FindPartsAsync(default)).Except(_readers.Keys).ToList();
        var positions = _readers.Select(reader => (reader.Key, reader.Value.Position));
        foreach (var part in added.Except(_source.FindWithheld(added, positions, default)).ToList())
            _readers.Add(part, await _source.OpenAsync(part, null, default));

        var events = new List<T>();
        foreach (var reader in _readers.Values)
        {
            var before = events.Count;
            while (events.Count - before < limit && await reader.ReadAsync(events, limit - (events.Count - before), default)
                && reader.Bad is null)
            {
            }
        }

        return events;
    }

    /// <summary>Simulates a process restart, and resumes from the saved positions.</summary>
    public Task RestartAsync() => RestartAsync(() => { });

    /// <summary>Simulates a process restart, and runs <paramref name="meanwhile"/> while the source is stopped.</summary>
    public async Task RestartAsync(Action meanwhile, Func<string, string>? stored = null)
    {
        var positions = _readers.ToDictionary(reader => reader.Key, reader => reader.Value.Position);
        await DisposeAsync();
        meanwhile();
        _source = create();
        foreach (var (part, position) in positions)
            _readers.Add(part, await _source.OpenAsync(part, stored?.Invoke(position) ?? position, default));
    }

    public async ValueTask DisposeAsync()
    {
        foreach (var reader in _readers.Values)
            await reader.DisposeAsync();

        _readers.Clear();
    }
}
