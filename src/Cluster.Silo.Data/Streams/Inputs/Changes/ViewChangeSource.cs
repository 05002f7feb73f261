using System.Runtime.CompilerServices;
using System.Text;
using System.Text.Json;
using System.Text.Json.Serialization;
using System.Text.Json.Serialization.Metadata;
using Cluster.Silo.Files.Records;
using Cluster.Silo.Sql.Planning;
using Cluster.Silo.Streams.Hosting;
using Cluster.Silo.Streams.Sql.Rows;
using Cluster.Streams;
using Cluster.Streams.Protocol;

namespace Cluster.Silo.Streams.Inputs.Changes;

/// <summary>The differences between successive reads of a view. Each is stored before it is emitted, and belongs to one epoch.</summary>
internal sealed class ViewChangeSource<T>(
    ViewChanges<T> view, StreamServices services, StreamFinder finder, ViewReader views, RowPipelines joins)
    : IStreamSource<RowChange<T>>, IOwningSource, ITypedSource
{
    /// <summary>The maximum number of documents in a position.</summary>
    private const int MaxDocuments = 100;

    private static readonly TimeSpan Pause = TimeSpan.FromMilliseconds(250);

    private readonly JsonRecord _record = new JsonRecord(typeof(T), JsonOrigin.Input) is var row
        && (row.TypeInfo.Kind == JsonTypeInfoKind.Object || typeof(T) == typeof(JsonElement))
            ? row
            : new JsonRecord(typeof(Cell), JsonOrigin.Input);

    public StreamPlan Plan
    {
        get;
        set => field = value.Of(PieceKind.View).Any(own => string.Equals(own.Name, view.Name, StringComparison.OrdinalIgnoreCase))
            ? throw new ClusterException($"The stream reads its own view {view.Name}. Use the results before ToView instead.")
            : value;
    } = null!;

    public int Number { get; set; }

    public TypeWatch? Types { get; set; }

    public ValueTask<IReadOnlyList<string>> FindPartsAsync(CancellationToken cancellationToken) => new(["changes"]);

    public ValueTask<IStreamReader<RowChange<T>>> OpenAsync(string part, string? position, CancellationToken cancellationToken) =>
        new(new ChangeReader<T>(
            new Feed(this, position), view.Query is null ? $"the view {view.Name}" : view.Name, position, services.Time));

    private async IAsyncEnumerable<ChangeBatch<T>> ReadAsync(
        Feed feed, ViewPosition at, [EnumeratorCancellation] CancellationToken cancellationToken)
    {
        var journal = new ViewJournal(services.Documents(Plan.Name, cancellationToken), Plan, Plan.Of(PieceKind.Source).ElementAt(Number));
        var rows = await journal.ReadAsync(at.Documents);
        object? seen = null;
        for (string? trimmed = null; ;)
        {
            var began = services.Time.GetTimestamp();
            List<RowChange<T>> changes = [];
            var (version, isFilling, read) = await FindVersionAsync(cancellationToken);
            if (!version.Equals(seen))
            {
                seen = version;
                (rows, var difference) = Compare(rows, await read());
                if (difference.Count > 0 || at.Documents.Length == 0)
                {
                    var now = services.Time.GetUtcNow().UtcDateTime;
                    var time = at.Documents.Length > 0 && now > at.Time ? now : at.Time;
                    changes = ChangesOf(difference, rows, time);
                    at = at.Documents.Length >= MaxDocuments || at.Rows + difference.Count > 2L * rows.Count
                        ? new([await journal.WriteAsync(rows, at.Documents)], rows.Count, time)
                        : new([.. at.Documents, await journal.WriteAsync(difference, at.Documents)], at.Rows + difference.Count, time);
                }
            }

            // A large view is read less often, so that its own stream keeps most of the time.
            var pause = Pause + (2 * services.Time.GetElapsedTime(began));
            var waiting = isFilling ? $"The view {view.Name} is not complete yet." : null;
            yield return new(changes, JsonSerializer.Serialize(at), waiting) { ConfirmedAt = began };
            if (feed.Committed != trimmed)
                await journal.TrimAsync(ViewPosition.Parse(trimmed = feed.Committed).Documents);

            await Task.Delay(pause < 12 * Pause ? pause : 12 * Pause, services.Time, cancellationToken);
        }
    }

    /// <summary>Returns a value that changes with the rows, and a function that reads them as JSON lines.</summary>
    private async Task<(object Version, bool IsFilling, Func<Task<byte[]>> Read)> FindVersionAsync(CancellationToken stop)
    {
        if (view.Query is { } query)
        {
            var tables = await joins.CurrentTablesAsync(Plan, stop);
            return (tables.Stamp!, false, () => joins.ReadAsync(query, tables, stop));
        }

        var (stream, _) = await finder.FindViewAsync(view.Name, stop) ?? throw Missing();
        var typed = (stream.Plan.SourceTypes ?? []).Select(column => (column.Key, (string?)null, (string?)column.Value));
        if (Types is not null)
            await Types.SeeAsync(view.Name, typed, stop);

        return stream.HasFault
            ? throw new ClusterException($"The view {view.Name} is stale, as a fault has stopped its stream {stream.Plan.Name}.")
            : ((stream.Plan.Revision, stream.Run, stream.Epoch), stream.IsFilling, ReadViewAsync);

        async Task<byte[]> ReadViewAsync() => (await views.ReadAsync(view.Name, stop) ?? throw Missing()).Lines;
    }

    private static (Dictionary<string, int> Rows, Dictionary<string, int> Difference) Compare(
        Dictionary<string, int> before, ReadOnlySpan<byte> lines)
    {
        var rows = new Dictionary<string, int>(before.Count);
        foreach (var line in lines.Split((byte)'\n'))
            ViewJournal.Add(rows, Encoding.UTF8.GetString(lines[line]), lines[line].IsEmpty ? 0 : 1);

        var difference = new Dictionary<string, int>(rows);
        foreach (var (row, count) in before)
            ViewJournal.Add(difference, row, -count);

        return (rows, difference);
    }

    private List<RowChange<T>> ChangesOf(Dictionary<string, int> difference, Dictionary<string, int> rows, DateTime time)
    {
        try
        {
            return [.. difference.OrderBy(row => row.Value > 0).SelectMany(row => ChangesOf(row.Key, row.Value, time))];
        }
        catch (ClusterException)
        {
            // After both streams were upgraded, the old rows may not fit the new type. A current row that does not fit throws again.
            return [new(ChangeKind.Clear, default, default, time), .. rows.SelectMany(row => ChangesOf(row.Key, row.Value, time))];
        }
    }

    private IEnumerable<RowChange<T>> ChangesOf(string line, int count, DateTime time)
    {
        try
        {
            var json = Encoding.UTF8.GetBytes(line);
            var parsed = typeof(T) == typeof(SqlEvent) ? new SqlEvent(json) : _record.Parse(json);
            var row = parsed is Cell cell ? cell.Value : (T?)parsed;
            return Enumerable.Repeat<RowChange<T>>(
                count > 0 ? new(ChangeKind.Insert, default, row, time) : new(ChangeKind.Delete, row, default, time), Math.Abs(count));
        }
        catch (JsonException e)
        {
            throw new ClusterException($"A row of the view {view.Name} does not fit {typeof(T).Name}. Change the type. {e.Message}");
        }
    }

    private ClusterException Missing() => new($"No stream of the cluster has a view {view.Name}. Start the stream that makes it.");

    private sealed record Cell([property: JsonRequired] T Value);

    private sealed class Feed(ViewChangeSource<T> source, string? start) : IChangeFeed<T>
    {
        public string? Committed { get; private set; }

        public void Commit(string position) => Committed = position;

        public IAsyncEnumerable<ChangeBatch<T>> ReadAsync(CancellationToken cancellationToken) =>
            source.ReadAsync(this, ViewPosition.Parse(start), cancellationToken);
    }
}

/// <summary>How far a view has been read.</summary>
/// <param name="Documents">The documents of the <see cref="ViewJournal"/> that add up to the emitted rows.</param>
/// <param name="Rows">How many rows these documents hold.</param>
/// <param name="Time">The time of the last change.</param>
internal sealed record ViewPosition(string[] Documents, long Rows, DateTime Time)
{
    public static ViewPosition Parse(string? text) =>
        string.IsNullOrEmpty(text) ? new([], 0, new DateTime(0, DateTimeKind.Utc)) : JsonSerializer.Deserialize<ViewPosition>(text)!;
}
