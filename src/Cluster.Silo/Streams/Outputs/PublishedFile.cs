using System.Globalization;
using Cluster.Silo.Data.Results;
using Cluster.Silo.Files;
using Cluster.Storage;
using Cluster.Streams;

namespace Cluster.Silo.Streams.Outputs;

/// <summary>
/// A file that grows by what epochs publish. Beside it stands a mark, an empty file whose name has the newest epoch and the length that the file had after it. What a dead publisher left
/// behind that length is the beginning of what is published again, so it stays, and nobody who reads the file sees a line twice. Two publishers of the same epoch write the same bytes to the
/// same place.
/// </summary>
internal sealed class PublishedFile(string path, StreamOutput output, FileGuard? guard)
{
    private const string Suffix = ".published";
    private readonly string _folder = Path.GetDirectoryName(path) ?? "";
    private readonly string _name = $".{Path.GetFileName(path)}.";
    private Mark? _mark;

    /// <summary>Reads the mark, and returns the newest epoch.</summary>
    /// <exception cref="ResultException">The file cannot be written, or somebody else writes it.</exception>
    public long Open()
    {
        if (_mark is not null)
        {
            return _mark.Epoch;
        }

        if (!Path.IsPathFullyQualified(path))
        {
            throw new ResultException($"The output '{path}' is not an absolute path. Silos have working directories of their own, so give the whole path.");
        }

        guard?.CheckWrite(path);
        if (!Directory.Exists(_folder))
        {
            throw new ResultException($"The folder of the output {path} does not exist on this silo. Create it, or mount it under the same path on all silos.");
        }

        var marks = Marks();
        if (marks.Find(IsOthers) is { } other)
        {
            throw Taken(other);
        }

        if (marks.Count == 0)
        {
            if (new FileInfo(path) is { Exists: true, Length: > 0 })
            {
                throw new ResultException($"The output {path} exists, and is none of this stream's. Move it away, or name another file.");
            }

            // Two streams that start at once both find no mark. Each looks again after it has made its own, so at most one stays.
            Write(new Mark(output.ToString(), 0, 0));
            if (Marks().Find(IsOthers) is { } rival)
            {
                File.Delete(Path.Combine(_folder, NameOf(_mark!)));
                _mark = null;
                throw Taken(rival);
            }

            return 0;
        }

        // Of two with the same epoch the shorter one is newer: the file was moved away.
        _mark = marks.OrderByDescending(mark => mark.Epoch).ThenBy(mark => mark.Length).First();
        return _mark.Epoch;
    }

    /// <summary>Where the next epoch begins: behind the last one, or at the beginning if the file was moved away.</summary>
    /// <exception cref="ResultException">The file lacks what was published.</exception>
    public long FindEnd()
    {
        guard?.CheckWrite(path);
        var file = new FileInfo(path);
        if (!file.Exists && _mark!.Length > 0)
        {
            Write(_mark with { Length = 0 });
        }

        return !file.Exists || file.Length >= _mark!.Length
            ? _mark!.Length
            : throw new ResultException(
                $"The output {path} has {file.Length:N0} bytes, and {_mark.Length:N0} were written to it: somebody has changed it. Move it away, and the stream goes on in a new one.");
    }

    /// <summary>Adds what an epoch publishes, and makes it durable.</summary>
    /// <exception cref="ResultException">The file cannot be written.</exception>
    public void Append(long epoch, long at, ReadOnlySpan<byte> text)
    {
        try
        {
            using (var file = File.OpenHandle(path, FileMode.OpenOrCreate, FileAccess.ReadWrite, FileShare.ReadWrite | FileShare.Delete))
            {
                var there = new byte[Math.Min(text.Length, RandomAccess.GetLength(file) - at)];
                var same = there.AsSpan(0, RandomAccess.Read(file, there, at)).CommonPrefixLength(text);
                if (same < text.Length)
                {
                    // What differs was torn by a power failure.
                    RandomAccess.SetLength(file, at + same);
                    RandomAccess.Write(file, text[same..], at + same);
                }

                RandomAccess.FlushToDisk(file);
            }

            Write(new Mark(output.ToString(), epoch, at + text.Length));
        }
        catch (Exception e) when (e is IOException or UnauthorizedAccessException)
        {
            throw Unwritable(e);
        }
    }

    private void Write(Mark mark)
    {
        try
        {
            File.WriteAllBytes(Path.Combine(_folder, NameOf(mark)), []);
            FolderSync.Flush(_folder);
            foreach (var old in Marks().Where(old => old != mark && old.Output == mark.Output && old.Epoch <= mark.Epoch))
            {
                File.Delete(Path.Combine(_folder, NameOf(old)));
            }
        }
        catch (Exception e) when (e is IOException or UnauthorizedAccessException)
        {
            throw Unwritable(e);
        }

        _mark = mark;
    }

    private bool IsOthers(Mark mark) => mark.Output != output.ToString();

    private ResultException Taken(Mark other) => new(
        $"The output {path} belongs to the stream output {other.Output}. Name another file. "
        + $"If that stream is gone for good, delete {Path.Combine(_folder, NameOf(other))} and move the file away.");

    private ResultException Unwritable(Exception e) => new($"The output {path} cannot be written: {e.Message} The silo's user needs to write to its folder, too.", e);

    private List<Mark> Marks() =>
        [.. Directory.EnumerateFiles(_folder, "*", new EnumerationOptions { AttributesToSkip = 0 }).Select(file => Read(Path.GetFileName(file))).OfType<Mark>()];

    private string NameOf(Mark mark) => string.Create(CultureInfo.InvariantCulture, $"{_name}{mark.Output}.{mark.Epoch}.{mark.Length}{Suffix}");

    private Mark? Read(string name)
    {
        if (!name.StartsWith(_name, StringComparison.Ordinal) || !name.EndsWith(Suffix, StringComparison.Ordinal))
        {
            return null;
        }

        var parts = name[_name.Length..^Suffix.Length].Split('.');
        return parts.Length > 3 && long.TryParse(parts[^2], CultureInfo.InvariantCulture, out var epoch) && long.TryParse(parts[^1], CultureInfo.InvariantCulture, out var length)
            ? new Mark(string.Join('.', parts[..^2]), epoch, length)
            : null;
    }

    private sealed record Mark(string Output, long Epoch, long Length);
}
