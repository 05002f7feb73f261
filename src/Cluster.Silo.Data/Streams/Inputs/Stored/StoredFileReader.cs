using System.Text.Json;
using Cluster.Formats;
using Cluster.Silo.Files;
using Cluster.Silo.Files.Records;
using Cluster.Silo.Stores;
using Cluster.Silo.Streams.Inputs.Files;
using Cluster.Streams;

namespace Cluster.Silo.Streams.Inputs.Stored;

/// <summary>
/// Reads a stored file once. If the file is replaced, the reader continues in the new version, provided that it begins with all the
/// lines that were read. Any other replacement is a bad event, because reading it could double events and ignoring it could lose some.
/// </summary>
internal sealed class StoredFileReader<T>(StoredFileSource<T> source, string path, StoredPosition start) : IStreamReader<T>
{
    /// <summary>A title and the header below it must be parsed together, whatever the limit.</summary>
    private const int FirstLines = 32;

    private const int ShownBytes = 1024;

    private StoredPosition _position = start;
    private string? _json;
    private StoredText? _text;
    private RecordParser<T>? _parser;
    private RecordPlaces? _places;
    private BadPlace? _bad;

    public string Position => _json ??= JsonSerializer.Serialize(_position);

    public string Title => path;

    public bool HasEnded => _position.IsDone;

    public DeadLetter? Bad => _bad?.Event;

    public string? PlaceOf(int index) => _places?.Of(index);

    public void PassBad()
    {
        MoveTo((_bad ?? throw new InvalidOperationException("The last read found no bad record.")).After);
        source.Held.TryRemove(path, out _);
        _bad = null;
    }

    public async ValueTask<bool> ReadAsync(ICollection<T> events, int limit, CancellationToken cancellationToken)
    {
        (_bad, _places) = (null, null);
        if (_position.IsDone && (await source.RecentVersionAsync(path, cancellationToken) ?? _position.Version) == _position.Version)
            return false;

        if (_text?.Position == _position || Open())
            Read(_text!, events, limit);

        return _bad is not null || !_position.IsDone;
    }

    public ValueTask DisposeAsync()
    {
        Close();
        return ValueTask.CompletedTask;
    }

    /// <summary>Whether the file's content caused a failure, and not the store.</summary>
    private static bool IsDamage(Exception e) => e is TableException or InputException { InnerException: not StoreException };

    private static int EndOfLines(ReadOnlySpan<byte> text, long count, bool isEnd)
    {
        var end = 0;
        for (; count > 0 && text[end..].IndexOf((byte)'\n') is >= 0 and var length; count--)
            end += length + 1;

        return count > 0 && isEnd ? text.Length : end;
    }

    /// <summary>Opens the current version at the position. Returns false if there is nothing to read in it.</summary>
    private bool Open()
    {
        Close();
        var found = source.Inputs.Find(path);
        if (_position.IsDone && (found is null || found.Version == _position.Version))
            return false;

        if (source.Held.TryGetValue(path, out var held) && held.Before == _position && held.After.Version == found?.Version)
        {
            _bad = held;
            return false;
        }

        if (found is null)
        {
            RefuseRest(null, $"The file {path} was deleted before the stream had read it to its end. Put it back, or skip it.");
            return false;
        }

        try
        {
            var file = source.Inspect(found);
            _text = new StoredText(file, _position);
            if (!_text.TrySkipTo(_position))
            {
                RefuseRest(
                    file.Version,
                    $"The file {path} was replaced, and no longer begins with the lines that the stream has read. "
                    + "Put the old file back, or skip the new one. Put new events in a file with a new name.");
                return false;
            }

            _parser = new RecordParser<T>(source.Format, file.Format, path, Head, () => TextStream.Open(file), source.MaxLineBytes);
            _parser.Resume(_text.Position.At, Head);
            return true;

            byte[] Head(int bytes) => TextStream.Head(file, bytes);
        }
        catch (Exception e) when (IsDamage(e))
        {
            RefuseRest(found.Version, CsvRemedies.Explain(e));
            return false;
        }
    }

    private void Read(StoredText text, ICollection<T> events, int limit)
    {
        try
        {
            // A record may have more lines than the limit, and more bytes than a chunk.
            long lines = text.Position.At == 0 ? Math.Max(FirstLines, limit) : limit;
            for (long bytes = StoredText.ChunkBytes; !TryRead(text, events, lines, (int)Math.Min(bytes, source.MaxLineBytes));)
                (lines, bytes) = (lines * 2, bytes * 2);
        }
        catch (Exception e) when (IsDamage(e))
        {
            RefuseRest(text.Position.Version, CsvRemedies.Explain(e));
        }
    }

    /// <summary>Reads the records within a number of lines and bytes. Returns false if the first record is longer.</summary>
    private bool TryRead(StoredText text, ICollection<T> events, long maxLines, int maxBytes)
    {
        var ahead = text.Peek(maxBytes);
        if (ahead.IsEmpty)
        {
            MoveTo(text.Position with { IsDone = true });
            return true;
        }

        var (line, isEnd, isLimit) = (text.Position.Lines + 1, ahead.Length < maxBytes, maxBytes == source.MaxLineBytes);
        var lines = ahead[..EndOfLines(ahead, isLimit ? long.MaxValue : maxLines, isEnd)];
        if (lines.IsEmpty && isLimit)
        {
            var shown = ahead[..Math.Min(ahead.Length, ShownBytes)].ToArray();
            text.SkipLine();
            Refuse(shown, line, RecordParser<T>.TooLong(path, maxBytes), text.Position);
            return true;
        }

        var (parser, records) = (_parser!, new List<T>());
        var (length, error) = parser.Parse(lines, line, records, isFinal: isLimit || (isEnd && lines.Length == ahead.Length));
        lines = lines[..length];
        text.Advance(length);
        if (error is not null)
        {
            Refuse(lines, line, error, text.Position);
        }
        else if (length > 0)
        {
            var (kept, count) = (source.Format.IsRecordPerLine ? null : lines.ToArray(), records.Count);
            _places = new RecordPlaces(path, line, kept is null ? null : new(() => parser.LinesOf(kept, line, count)));
            records.ForEach(events.Add);

            // The end counts together with the last events, so the file may be deleted as soon as their results are published.
            MoveTo(text.Position with { IsDone = isEnd && length == ahead.Length });
        }

        return length > 0;
    }

    private void Refuse(ReadOnlySpan<byte> record, long line, string error, StoredPosition after) =>
        _bad = source.Held[path] = new BadPlace(_position, RecordParser<T>.BadEvent(record, path, line, error), after);

    /// <summary>Reports the unread part of a version as one bad event.</summary>
    private void RefuseRest(string? version, string error)
    {
        Close();
        var letter = new DeadLetter($"{path} ({(version is null ? "deleted" : $"version {version}")})", path, error);
        _bad = source.Held[path] = new BadPlace(_position, letter, _position with { Version = version, IsDone = true });
    }

    private void MoveTo(StoredPosition position)
    {
        (_position, _json) = (position, null);
        if (position.IsDone)
            Close();
    }

    private void Close()
    {
        _parser?.Dispose();
        _text?.Dispose();
        (_text, _parser) = (null, null);
    }
}
