using System.Runtime.InteropServices;
using Cluster.Streams.Protocol;

namespace Cluster.Streams.Pipelines;

/// <summary>A source has changed so that the stream's result no longer equals its query. Another attempt does not help.</summary>
internal sealed class OutdatedPlanException(string message) : ClusterException(message);

/// <summary>A source part that a silo reads, with its position and its event-time clocks.</summary>
internal abstract class PartInput(AssignedPart part, PartClocks clocks) : IAsyncDisposable
{
    /// <summary>An error that is retried counts as a fault after this long, so that a restart of a database fails no query.</summary>
    public const long FaultAfter = 20 * TimeSpan.TicksPerSecond;

    /// <summary>Shorter waits are routine, and are not reported.</summary>
    private const long NotableWait = 3 * TimeSpan.TicksPerSecond;

    private (string Reason, long Since)? _waiting;
    private Exception? _failure;
    private long? _blockedSince;
    private bool _hasReachedAnEnd;

    /// <summary>The part's name among those of all sources.</summary>
    public string Key { get; } = part.Key;

    /// <summary>The position after the processed events, or null before the first read.</summary>
    public PartPosition? Position { get; private set; } = part.Position;

    /// <summary>The source's number in the pipeline.</summary>
    public int Source { get; } = part.Source;

    /// <summary>Whether the part has been read to its end at least once in this run.</summary>
    public bool HasCaughtUp { get; private set; }

    public PartClocks Clocks { get; } = clocks;

    /// <summary>Since when the part has had unread events, by the silo's clock.</summary>
    public long? BehindSince { get; private set; }

    /// <summary>When the last read began, by the silo's clock. A read proves nothing about events that arrived while it ran.</summary>
    public long ReadBeganAt { get; set; }

    /// <summary>The unreadable event that the part waits at, or null.</summary>
    public HeldEvent? Held => (_failure as HeldException)?.Held;

    /// <summary>The part's display name.</summary>
    public abstract string Title { get; }

    /// <summary>The location of the event that <see cref="Take"/> is processing.</summary>
    public abstract string Place { get; }

    /// <summary>The index of that event among those of its read.</summary>
    public virtual int Index => 0;

    /// <inheritdoc cref="IStreamReader{T}.Arrival"/>
    public abstract Task? Arrival { get; }

    /// <summary>The reason why the part cannot be read, or null.</summary>
    public string? ProblemAt(long now) => _failure?.Message ?? (now - _waiting?.Since > NotableWait ? _waiting?.Reason : null);

    public bool HasFaultAt(long now) => _failure switch
    {
        null => now - _blockedSince > NotableWait,
        OutdatedPlanException => true,
        _ => now - BehindSince > FaultAfter,
    };

    /// <summary>Records a failed read. The status shows it until the part makes progress again.</summary>
    public void Fail(Exception failure, long now)
    {
        (_failure, _waiting, BehindSince) = (failure, null, BehindSince ?? now);
        Clocks.NoteRead(now, atEnd: null);
    }

    /// <summary>Reads ahead, unless buffered events remain. After a failure, the next call reopens the part at its position.</summary>
    /// <exception cref="HeldException">The next event cannot be read, and the policy is to wait.</exception>
    public abstract ValueTask FillAsync(int limit, BadEvents policy, CancellationToken cancellationToken);

    /// <summary>Passes the buffered events to the task, and returns their number.</summary>
    /// <param name="flow">The task.</param>
    /// <param name="now">The silo's clock.</param>
    public abstract int Take(StreamFlow flow, long now);

    /// <inheritdoc cref="IStreamReader{T}.Commit"/>
    public virtual void Commit(string position)
    {
    }

    public abstract ValueTask DisposeAsync();

    protected void NoteRead(ReadEnd read, int count, long now)
    {
        var isAtEnd = read is { HasMore: false, Waiting: null };
        Clocks.NoteRead(now, isAtEnd ? ReadBeganAt - read.Staleness.Ticks : null, read.HasEnded);
        var hasCaughtUp = isAtEnd || (count > 0 && !read.HasMore);

        // A busy log may always end within a line. A second read to its end has completed the line that the first one left.
        HasCaughtUp |= (isAtEnd || (hasCaughtUp && _hasReachedAnEnd)) && !read.IsLoading;
        _hasReachedAnEnd |= hasCaughtUp;
        BehindSince = hasCaughtUp ? null : BehindSince ?? now;
        _blockedSince = read.IsBlocked ? _blockedSince ?? now : null;
        if (read.Waiting is { } reason && (count == 0 || read.IsBlocked))
            _waiting = (reason, _waiting?.Since ?? now);
        else
            _waiting = null;

        var hasWaitedLong = read.Waiting is not null && now - _waiting?.Since > NotableWait;
        if (count > 0 || isAtEnd || hasWaitedLong)
            _failure = null;

        Position = Clocks.At(read.Position) with { Origin = read.Origin };
    }

    protected ReadEnd EndOf<T>(IStreamReader<T> reader, bool hasMore, DeadLetter? passed) => new(
        reader.Position, hasMore, reader.Waiting, reader.HasEnded, passed,
        !hasMore && Clocks.NeedsConfirmation ? reader.CheckStaleness() : TimeSpan.Zero, reader.Origin, reader.IsLoading, reader.IsBlocked);

    protected static bool MayPass<T>(IStreamReader<T> reader, DeadLetter bad, BadEvents policy) =>
        reader.NeedsSkip ? policy.IsSkipped(bad) : policy.Allows(bad);

    /// <summary>A reader's state after a read. <paramref name="Bad"/> is an event that the reader has skipped.</summary>
    protected sealed record ReadEnd(
        string Position, bool HasMore, string? Waiting, bool HasEnded, DeadLetter? Bad, TimeSpan Staleness, string? Origin, bool IsLoading,
        bool IsBlocked);
}

/// <inheritdoc cref="PartInput"/>
internal sealed class PartInput<T>(AssignedPart part, PartClocks clocks, EventNode<T> node, IStreamSource<T> source)
    : PartInput(part, clocks)
{
    private readonly string _name = part.Name;
    private readonly List<T> _read = [];
    private IStreamReader<T>? _reader;
    private ReadEnd? _end;
    private bool _isAtBad;
    private Branches<T>? _branches;

    public override string Title => _reader?.Title ?? $"{StreamPieces.TitleOf(node)}, part {_name}";

    public override string Place => _reader?.PlaceOf(_branches!.Index) ?? Title;

    public override int Index => _branches!.Index;

    public override Task? Arrival => _reader?.Arrival;

    public override void Commit(string position) => _reader?.Commit(position);

    public override async ValueTask FillAsync(int limit, BadEvents policy, CancellationToken cancellationToken)
    {
        if (_end is not null)
            return;

        try
        {
            if (_isAtBad)
                await DisposeAsync().ConfigureAwait(false);

            (source as IOwningSource)?.Number = Source;
            _reader ??= await source.OpenAsync(_name, Position?.Position, Position?.Origin, cancellationToken).ConfigureAwait(false);
            var hasMore = await _reader.ReadAsync(_read, limit, cancellationToken).ConfigureAwait(false);
            var bad = _reader.Bad;
            _isAtBad = bad is not null && !MayPass(_reader, bad, policy);
            if (_isAtBad && _read.Count == 0)
                throw new HeldException(bad!, _reader.NeedsSkip);

            if (bad is not null && !_isAtBad)
                _reader.PassBad();

            _end = EndOf(_reader, hasMore || bad is not null, _isAtBad ? null : bad);
        }
        catch
        {
            _read.Clear();
            await DisposeAsync().ConfigureAwait(false);
            throw;
        }
    }

    public override int Take(StreamFlow flow, long now)
    {
        if (_end is not { } end)
            return 0;

        (flow.Part, flow.Now) = (this, now);
        _branches = flow.BranchesOf(node);
        _branches.Take(CollectionsMarshal.AsSpan(_read));
        flow.Part = null;
        if (end.Bad is not null)
            flow.SetAside(end.Bad);

        var count = _read.Count + (end.Bad is null ? 0 : 1);
        NoteRead(end, count, now);
        _read.Clear();
        _end = null;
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
