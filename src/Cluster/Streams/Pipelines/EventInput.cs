using System.Runtime.InteropServices;
using Cluster.Streams.Protocol;

namespace Cluster.Streams.Pipelines;

/// <summary>A source on one silo.</summary>
internal abstract class EventInput
{
    public abstract ValueTask<IReadOnlyList<string>> FindPartsAsync(CancellationToken cancellationToken);

    /// <summary>The parts of all sources of a stream, without positions.</summary>
    public static async Task<IReadOnlyList<AssignedPart>> FindPartsAsync(IReadOnlyList<EventInput> inputs, CancellationToken cancellationToken)
    {
        var parts = new List<AssignedPart>();
        for (var i = 0; i < inputs.Count; i++)
        {
            parts.AddRange((await inputs[i].FindPartsAsync(cancellationToken).ConfigureAwait(false)).Select(part => new AssignedPart(i, part, null)));
        }

        return parts;
    }

    /// <summary>Lets the source drop the events before a committed position, if it keeps any.</summary>
    public abstract ValueTask ForgetAsync(string part, string position, CancellationToken cancellationToken);

    /// <summary>A part, to be read on from where an epoch had read to.</summary>
    public abstract PartInput PartOf(AssignedPart part);
}

/// <inheritdoc cref="EventInput"/>
internal sealed class EventInput<T>(EventNode<T> node, IStreamSource<T> source) : EventInput
{
    public override ValueTask<IReadOnlyList<string>> FindPartsAsync(CancellationToken cancellationToken) => source.FindPartsAsync(cancellationToken);

    public override ValueTask ForgetAsync(string part, string position, CancellationToken cancellationToken) =>
        (source as IForgettingSource)?.ForgetAsync(part, position, cancellationToken) ?? default;

    public override PartInput PartOf(AssignedPart part) => new PartInput<T>(part, node, source);
}

/// <summary>A part of a source that a silo reads: how far its events have been taken, and their time.</summary>
internal abstract class PartInput(AssignedPart part) : IAsyncDisposable
{
    /// <summary>The part's name among those of all sources.</summary>
    public string Key { get; } = part.Key;

    /// <summary>How far the events have been taken; null before the first.</summary>
    public PartPosition? Position { get; protected set; } = part.Position;

    /// <summary>The latest time of an event less the lateness, in ticks; null when there was none with a time.</summary>
    public long? Clock { get; private set; } = part.Position?.Clock;

    /// <summary>How late events may come, in ticks.</summary>
    public long Lateness { get; private set; }

    /// <summary>When an event was taken last, by the silo's clock.</summary>
    public long? LastTaken { get; protected set; }

    /// <summary>Whether there was nothing more to read the last time.</summary>
    public bool IsAtEnd { get; protected set; }

    /// <summary>Since when the part has had unread events, by the silo's clock.</summary>
    public long? BehindSince { get; protected set; }

    /// <summary>Why a read failed, until the part gets on again.</summary>
    public string? Problem { get; set; }

    /// <inheritdoc cref="IStreamReader{T}.Arrival"/>
    public abstract Task? Arrival { get; }

    public void Advance(long time, long lateness)
    {
        Lateness = lateness;
        Clock = Math.Max(Clock ?? long.MinValue, time - lateness);
    }

    /// <summary>Reads events ahead, unless there are some that have not been taken. After a failure, the next call begins anew from the position.</summary>
    public abstract ValueTask FillAsync(int limit, CancellationToken cancellationToken);

    /// <summary>Hands the events that were read to the task. Yields how many.</summary>
    /// <param name="flow">The task.</param>
    /// <param name="now">The silo's clock.</param>
    public abstract int Take(StreamFlow flow, long now);

    public abstract ValueTask DisposeAsync();
}

/// <inheritdoc cref="PartInput"/>
internal sealed class PartInput<T>(AssignedPart part, EventNode<T> node, IStreamSource<T> source) : PartInput(part)
{
    private readonly string _name = part.Name;
    private readonly List<T> _read = [];
    private IStreamReader<T>? _reader;
    private bool _isFull;
    private bool _hasMore;
    private string _position = "";

    public override Task? Arrival => _reader?.Arrival;

    public override async ValueTask FillAsync(int limit, CancellationToken cancellationToken)
    {
        if (_isFull)
        {
            return;
        }

        try
        {
            _reader ??= await source.OpenAsync(_name, Position?.Position, cancellationToken).ConfigureAwait(false);
            _hasMore = await _reader.ReadAsync(_read, limit, cancellationToken).ConfigureAwait(false);
            _position = _reader.Position;
            _isFull = true;
        }
        catch
        {
            // The part's unread events would be late if it counted as silent.
            IsAtEnd = false;
            _read.Clear();
            await DisposeAsync().ConfigureAwait(false);
            throw;
        }
    }

    public override int Take(StreamFlow flow, long now)
    {
        if (!_isFull)
        {
            return 0;
        }

        flow.Part = this;
        var receivers = CollectionsMarshal.AsSpan(flow.ReceiversOf(node));
        foreach (var item in CollectionsMarshal.AsSpan(_read))
        {
            foreach (var receiver in receivers)
            {
                receiver.Take(item);
            }
        }

        var count = _read.Count;
        flow.Part = null;

        // A part that waits for its first events holds the watermark.
        LastTaken = count > 0 ? now : LastTaken ?? (_hasMore ? null : now);
        BehindSince = _hasMore ? BehindSince ?? now : null;
        IsAtEnd = !_hasMore;
        Problem = count > 0 || IsAtEnd ? null : Problem;
        Position = new PartPosition(_position, Clock);
        _read.Clear();
        _isFull = false;
        return count;
    }

    public override async ValueTask DisposeAsync()
    {
        if (_reader is { } reader)
        {
            _reader = null;
            await reader.DisposeAsync().ConfigureAwait(false);
        }
    }
}
