using System.Text;
using System.Text.RegularExpressions;
using Cluster.Data.Pipelines;
using Cluster.Sql;
using Cluster.Streams;
using Cluster.Streams.Pipelines;
using Cluster.Streams.Protocol;

namespace Cluster.Silo.Streams.Sql;

/// <summary>
/// A part of a SQL stream's source. It runs the partial step before advancing its position. An event on which the query fails therefore
/// blocks the part or is set aside, like an unreadable one.
/// </summary>
internal sealed partial class SqlPartInput(
    AssignedPart part, PartClocks clocks, Node<SqlEvent> node, IStreamSource<SqlEvent> source,
    Func<CancellationToken, Task<ContinuousQuery>> queryOf, TimeProvider time) : PartInput(part, clocks)
{
    private const int BatchBytes = 14 << 20;
    private const int ReadBytes = 1 << 20;
    private const int MaxLetters = 1024;

    /// <summary>The pause that lets events accumulate at low rates. A step takes milliseconds even for a few events.</summary>
    private static readonly TimeSpan Rest = TimeSpan.FromMilliseconds(250);

    private readonly string _name = part.Name;
    private readonly List<PartialBlock> _blocks = [];
    private readonly List<DeadLetter> _letters = [];
    private IStreamReader<SqlEvent>? _reader;
    private ReadEnd? _end;
    private int _count;
    private long? _idleSince;

    /// <summary>The events left in a failed batch. Each read then gets its own step, as a reader locates only its latest events.</summary>
    private int _suspect;

    /// <summary>How many events have about <see cref="ReadBytes"/>, judging by the last read. Readers count events, not bytes.</summary>
    private int _fitting = 16;

    public override string Title => _reader?.Title ?? $"{StreamPieces.TitleOf(node)}, part {_name}";

    public override string Place => Title;

    public override Task? Arrival => IsResting ? null : _reader?.Arrival;

    private bool IsResting => _idleSince is { } since && time.GetElapsedTime(since) < Rest;

    public override async ValueTask FillAsync(int limit, BadEvents policy, CancellationToken cancellationToken)
    {
        if (_end is not null || IsResting)
            return;

        try
        {
            var query = await queryOf(cancellationToken);
            for (limit = Held is null ? limit : 1; await TryFillAsync(query, limit, policy, cancellationToken) is { } fewer; limit = fewer)
                await DisposeAsync();
        }
        catch
        {
            await DisposeAsync();
            throw;
        }
    }

    public override int Take(StreamFlow flow, long now)
    {
        if (_end is not { } end)
            return 0;

        (flow.Part, flow.Now) = (this, now);
        foreach (var block in _blocks)
        {
            flow.BranchesOf(node).Take(new SqlEvent(block.Bytes));
            if (block.Waiting is { } waiting)
                flow.BranchesOf(node).Take(new SqlEvent(waiting));

            flow.Outcomes.Add(new EventCounts { Filtered = block.Filtered });
            if (block.Time is { } latest)
                Clocks.Advance(Clocks.Own[0], latest - flow.Code.Timelines.SettingsOf(Clocks.Own[0]).Lateness);
        }

        flow.Part = null;
        _letters.ForEach(flow.SetAside);
        NoteRead(end, _count, now);
        (_end, _suspect) = (null, Math.Max(0, _suspect - _count));
        _idleSince = _count > 0 && !end.HasMore ? time.GetTimestamp() : null;
        return _count;
    }

    public override async ValueTask DisposeAsync()
    {
        if (_reader is { } reader)
        {
            _reader = null;
            await reader.DisposeAsync();
        }
    }

    /// <summary>The errors that depend on the events, unlike those of a worker, its memory or its disk.</summary>
    [GeneratedRegex("^((Conversion|Invalid Input|Out of Range|Decimal|Divide by Zero|Not implemented) Error|A step of the query gives)")]
    public static partial Regex EventFault();

    /// <summary>Reads a batch and runs the step. Returns null, or the limit with which to read from the same position again.</summary>
    private async Task<int?> TryFillAsync(ContinuousQuery query, int limit, BadEvents policy, CancellationToken cancellationToken)
    {
        _blocks.Clear();
        _letters.Clear();
        using var batch = new EventBatch();
        var reader = _reader ??= await source.OpenAsync(_name, Position?.Position, Position?.Origin, cancellationToken);
        bool hasMore;
        do
        {
            batch.BeginRead();
            var before = batch.Length;
            hasMore = await reader.ReadAsync(batch, Math.Min(limit, _fitting), cancellationToken);
            _fitting = batch.Count == 0 ? _fitting : Math.Max(1, ReadBytes / ((batch.Length - before) / batch.Count));
        }
        while (IsBatching() && HasRoom() && TryContinue());

        bool IsBatching() => _suspect == 0 && limit > 1;
        bool HasRoom() => batch.Length < BatchBytes && _letters.Count < MaxLetters;
        bool HasMoreEvents() => hasMore && batch.Count > 0;
        bool TryContinue() => reader.Bad is { } bad ? MayPass(reader, bad, policy) && PassBad() > 0 : HasMoreEvents();

        if (batch.Total == 0)
            await query.WatchTablesAsync(cancellationToken);

        var unreadable = _letters.Count;
        try
        {
            if (batch.Total > 0 && await StepAsync(batch.Lines, 0, batch.Total) is { } good)
            {
                _suspect = Math.Max(_suspect, batch.Total);
                return good;
            }
        }
        catch (SqlFailedException) when (batch.Total > batch.Count)
        {
            _suspect = batch.Total + unreadable;
            return limit;
        }

        hasMore |= reader.Bad is not null;
        var held = reader.Bad is { } last && !MayPass(reader, last, policy) ? last : null;
        _count = batch.Total + unreadable + (held is null ? PassBad() : 0);
        _end = held is not null && _count == 0
            ? throw new HeldException(held, reader.NeedsSkip)
            : EndOf(reader, hasMore, passed: null);
        if (held is not null)
            await DisposeAsync();

        return null;

        int PassBad()
        {
            if (reader.Bad is not { } letter)
                return 0;

            _letters.Add(letter);
            reader.PassBad();
            return 1;
        }

        // Bisects the lines on which the step fails. Returns null, or the number of events before one that blocks the part.
        async Task<int?> StepAsync(ReadOnlyMemory<byte> lines, int first, int count)
        {
            try
            {
                _blocks.Add(await query.ReadAsync(lines, count, time.GetUtcNow().UtcTicks, cancellationToken));
                return null;
            }
            catch (SqlFailedException e) when (batch.Total == batch.Count && EventFault().IsMatch(e.Message))
            {
                if (count > 1)
                {
                    var half = count / 2;
                    var cut = Enumerable.Range(0, half).Aggregate(0, (at, _) => at + lines.Span[at..].IndexOf((byte)'\n') + 1);
                    return await StepAsync(lines[..cut], first, half) ?? await StepAsync(lines[cut..], first + half, count - half);
                }

                var letter = new DeadLetter(Encoding.UTF8.GetString(lines.Span[..^1]), reader.PlaceOf(first) ?? Title, e.Message);
                _letters.Add(letter);
                return policy.Allows(letter) ? null : first > 0 ? first : throw new HeldException(letter);
            }
        }
    }
}
