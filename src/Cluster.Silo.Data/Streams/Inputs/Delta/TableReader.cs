using System.Text;
using System.Text.Json;
using Cluster.Formats;
using Cluster.Shared;
using Cluster.Silo.Sql.Workers;
using Cluster.Silo.Tables;
using Cluster.Streams;

namespace Cluster.Silo.Streams.Inputs.Delta;

/// <summary>The next row of a followed table.</summary>
/// <param name="Id">Distinguishes the table from a later one with the same name.</param>
/// <param name="Version">The version that is being read, or awaited.</param>
/// <param name="IsFirst">Whether all files of that version are read, and not only those that it added.</param>
/// <param name="File">The first file of the current batch, in the order of paths.</param>
/// <param name="Row">How many rows of that batch were read.</param>
internal sealed record TablePosition(string Id, long Version, bool IsFirst, int File = 0, long Row = 0);

/// <summary>Reads one version of a table whole, and then the files that each commit appends.</summary>
internal sealed class TableReader<T>(
    TableSource<T> source, DeltaTables tables, TablePosition start, Func<byte[], T> parse, TimeProvider time) : IStreamReader<T>
{
    // Stored positions count the rows of a batch, so these two must never shrink.
    private const int BatchFiles = 64;
    private const long BatchBytes = 16 << 20;

    private const string Remedy = "Delete the stream and create it again, so that it reads the table as it is now.";

    /// <summary>Stores charge for each request.</summary>
    private static readonly TimeSpan Period = TimeSpan.FromMilliseconds(500);

    private TablePosition _at = start;
    private TablePosition _readFrom = start;
    private TableSnapshot? _newest;

    /// <summary>A version with the same columns and partitions as the one that is being read.</summary>
    private TableSnapshot? _table;
    private TableFile[]? _files;
    private DirectoryInfo? _folder;
    private StreamReader? _page;
    private long _pageEnd;
    private long? _idleSince;
    private long _polledAt;

    public string Position => JsonSerializer.Serialize(_at);

    public string Title => $"table {source.Name}";

    public string? Waiting { get; private set; }

    public bool IsBlocked => Waiting is not null;

    public DeadLetter? Bad { get; private set; }

    public void PassBad() => (_at, Bad) = (_at with { Row = _at.Row + 1 }, null);

    public TimeSpan CheckStaleness() => time.GetElapsedTime(_polledAt);

    public string PlaceOf(int index) =>
        $"{Title}, version {_readFrom.Version}, row {_readFrom.Row + index + 1} from file {_readFrom.File + 1}";

    public async ValueTask<bool> ReadAsync(ICollection<T> events, int limit, CancellationToken cancellationToken)
    {
        if (_page is null && !await TryOpenPageAsync(cancellationToken))
            return false;

        _readFrom = _at;
        var count = 0;
        while (count < limit && Bad is null && await _page!.ReadLineAsync(cancellationToken) is { } line)
        {
            try
            {
                events.Add(parse(Encoding.UTF8.GetBytes(line)));
                count++;
            }
            catch (Exception e) when (e is JsonException or ArgumentException)
            {
                // ArgumentException comes from constructors that validate their arguments.
                Bad = new DeadLetter(line, PlaceOf(count), $"The row does not fit the stream: {e.Message}");
            }
        }

        _at = _at with { Row = _at.Row + count };
        if (count < limit && Bad is null)
        {
            ClosePage();
            _at = _at.Row == _pageEnd ? _at : _at with { File = _at.File + Batch().Count, Row = 0 };
        }

        return true;
    }

    public ValueTask DisposeAsync()
    {
        ClosePage();
        return ValueTask.CompletedTask;
    }

    private async Task<bool> TryOpenPageAsync(CancellationToken cancellationToken)
    {
        if (_idleSince is { } since && time.GetElapsedTime(since) < Period)
            return false;

        try
        {
            Waiting = null;
            _polledAt = time.GetTimestamp();
            while ((_files ??= await FindFilesAsync(cancellationToken)) is { } files)
            {
                if (_at.File < files.Length)
                {
                    // With the workers' prefix, no query can read the folder.
                    _folder = Directory.CreateTempSubdirectory(QueryWorker.FolderPrefix);
                    var folder = Path.Combine(_folder.FullName, "files");
                    _page = File.OpenText(await source.ConvertAsync(_table!, Batch(), _at.Row, folder, cancellationToken));
                    _pageEnd = _at.Row + source.PageRows;
                    return true;
                }

                (_at, _files) = (new TablePosition(_at.Id, _at.Version + 1, IsFirst: false), null);
            }
        }
        catch (TableException e)
        {
            // Do not treat this as a bad event: a dead-letter sink would let the stream continue with a wrong result.
            ClosePage();
            Waiting = e.Message;
        }

        _idleSince = time.GetTimestamp();
        return false;
    }

    /// <summary>The files to read of the position's version, or null if that version does not exist yet.</summary>
    private async Task<TableFile[]?> FindFilesAsync(CancellationToken cancellationToken)
    {
        if (_newest is null || _newest.Version < _at.Version)
        {
            var found = await source.NewestAsync(cancellationToken);
            _newest = found.State.Metadata!.Id == _at.Id && found.Version >= _at.Version - 1
                ? found
                : throw new TableException($"The table {source.Name} is no longer the one that the stream has read. {Remedy}");
        }

        if (_newest.Version < _at.Version)
            return null;

        var actions = _at.IsFirst ? [] : await _newest.Log.ReadCommitAsync(_at.Version, cancellationToken);
        var obstacle = actions.Any(action => action.Remove is { DataChange: true })
            ? "deletes or replaces rows, and a stream can follow only appended rows"
            : actions.Count == 0 && !_at.IsFirst ? "was deleted from the log before the stream had read it" : null;
        if (obstacle is not null)
            throw new TableException($"Version {_at.Version} of the table {source.Name} {obstacle}. {Remedy}");

        TableSubset.ThrowIfOutside(_newest.Location, actions);
        if (_table is null || actions.Any(action => action.MetaData is not null || action.Protocol is not null))
            _table = await tables.ReadAsync(_newest.Location, _at.Version, cancellationToken);

        // Compaction adds files without changing data.
        var added = actions.Select(action => action.Add).OfType<AddAction>().Where(add => add.DataChange)
            .Select(add => _table.FileOf(Uri.UnescapeDataString(add.Path), add));
        return [.. (_at.IsFirst ? _table.Files : added).OrderBy(file => file.Path, StringComparer.Ordinal)];
    }

    private List<TableFile> Batch()
    {
        var bytes = 0L;
        return [.. _files!.Skip(_at.File).Take(BatchFiles).TakeWhile((file, index) => (bytes += file.Length) <= BatchBytes || index == 0)];
    }

    private void ClosePage()
    {
        _page?.Dispose();
        if (_folder is not null)
            Disk.DeleteFolder(_folder.FullName);
        (_page, _folder) = (null, null);
    }
}
