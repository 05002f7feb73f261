using System.Globalization;
using System.Text;
using Cluster.Shared;
using Cluster.Silo.Data.Results;
using Cluster.Silo.Files;
using Cluster.Silo.Streams.Inputs.Files;
using Cluster.Streams;
using Microsoft.Extensions.Logging;
using Microsoft.Win32.SafeHandles;

namespace Cluster.Silo.Streams.Outputs;

/// <summary>
/// An output file to which epochs are appended. Next to it is a mark: an empty file whose name holds the latest epoch and the output's
/// length after it. Any bytes that a crashed publisher wrote after that length are a prefix of the republished epoch. They are kept, so a
/// reader never sees a line twice. Two publishers of the same epoch write the same bytes at the same offset. If the file is rotated before
/// the epoch is republished, the mark records how many of the epoch's items the rotated file has.
/// </summary>
internal sealed class PublishedFile(string path, StreamOutput output, FileGuard? guard, ILogger? logger = null)
{
    private const string Suffix = ".published";
    private const int MaxRecentBytes = 4 << 20;
    private readonly string _folder = Path.GetDirectoryName(path) ?? "";
    private readonly string _name = $".{Path.GetFileName(path)}.";

    /// <summary>The last epochs of this publisher. The directive copytruncate drops what is written between its two steps.</summary>
    private readonly Queue<byte[]> _recent = [];
    private long _recentBytes;
    private Mark? _mark;

    /// <summary>Reads the mark, and returns the newest epoch.</summary>
    /// <exception cref="ResultException">The file cannot be written, or belongs to another writer.</exception>
    public long Open()
    {
        // A publisher that has replaced this one deletes its mark.
        if (_mark is not null && (File.Exists(PathOf(_mark)) || Marks().Count == 0))
            return _mark.Epoch;

        if (!Path.IsPathFullyQualified(path))
        {
            throw new ResultException(
                $"The output '{path}' is not an absolute path. Silos have their own working directories, so specify the full path.");
        }

        ForgetRecent();
        guard?.CheckWrite(path);
        if (!Directory.Exists(_folder))
        {
            throw new ResultException(
                $"The folder of the output {path} does not exist on this silo. Create it, or mount it under the same path on all silos.");
        }

        var marks = Marks();
        if (marks.Find(IsOthers) is { } other)
            throw OwnedByOtherOutput(other);

        if (marks.Count == 0)
        {
            if (new FileInfo(path) is { Exists: true, Length: > 0 })
            {
                throw new ResultException(
                    $"The output {path} exists, and does not belong to this stream. Move it away, or name another file.");
            }

            // Two streams that start concurrently both find no mark. Each checks again after creating its own, so at most one wins.
            Write(new Mark(output.ToString(), 0, 0));
            if (Marks().Find(IsOthers) is { } rival)
            {
                Disk.Delete(PathOf(_mark!));
                _mark = null;
                throw OwnedByOtherOutput(rival);
            }

            return 0;
        }

        // If two marks have the same epoch, the one with the smaller length is newer, because the file was rotated.
        _mark = marks.OrderByDescending(mark => mark.Epoch).ThenBy(mark => mark.Length).First();
        return _mark.Epoch;
    }

    /// <summary>Whether the file has lines, and belongs to an output of this name.</summary>
    public bool HasResults() => new FileInfo(path) is { Exists: true, Length: > 0 } && !Marks().TrueForAll(IsOthers);

    /// <summary>Appends an epoch's items and makes them durable.</summary>
    /// <param name="epoch">The epoch.</param>
    /// <param name="text">The header that a new file gets, and the items.</param>
    /// <param name="starts">Where each item begins in the text, and where the last one ends.</param>
    /// <exception cref="ResultException">The file cannot be written, or lacks what was published.</exception>
    public void Append(long epoch, ReadOnlySpan<byte> text, int[] starts)
    {
        guard?.CheckWrite(path);
        try
        {
            using var file = Disk.OpenShared(path, FileMode.OpenOrCreate, FileAccess.ReadWrite);
            ReadOnlySpan<byte> rest;
            int done;
            do
            {
                done = WasEmptied(file) ? ContinueAfterRotation(file, epoch, text, starts) : ItemsRotated(epoch);
                rest = Rest(text, starts, done);
                Complete(file, _mark!.Length, rest);
            }
            while (HasHole(file));

            Write(new Mark(output.ToString(), epoch, _mark.Length + rest.Length));
            Remember(text[starts[Math.Min(done, starts.Length - 1)]..]);
        }
        catch (Exception e) when (e is IOException or UnauthorizedAccessException)
        {
            throw Unwritable(e);
        }
    }

    private bool WasEmptied(SafeFileHandle file) => RandomAccess.GetLength(file) switch
    {
        0 => true,
        var length when length >= _mark!.Length => HasHole(file),
        var length => throw new ResultException(
            $"The output {path} has {length:N0} bytes, and {_mark.Length:N0} were written to it: another program has changed it. "
            + "Move it away, and the stream continues in a new file."),
    };

    /// <summary>A write just after a truncation leaves a hole where the last line feed was.</summary>
    private bool HasHole(SafeFileHandle file)
    {
        Span<byte> last = [1];
        return _mark!.Length > 0 && RandomAccess.Read(file, last, _mark.Length - 1) == 1 && last[0] == 0;
    }

    /// <summary>Moves the mark to the file that follows a rotated one. Returns how many of the epoch's items rotated files have.</summary>
    private int ContinueAfterRotation(SafeFileHandle file, long epoch, ReadOnlySpan<byte> text, int[] starts)
    {
        var before = ItemsRotated(epoch);
        var rest = Rest(text, starts, before);
        var (written, dropped) = CompareWithRotated(FileKey.Of(file), rest);
        var end = starts[^1] - rest.Length + written;
        var done = written == 0 ? before : Math.Max(before, Array.FindLastIndex(starts, start => start <= end));
        if (HasHole(file))
            RandomAccess.SetLength(file, 0);

        if (_mark!.Length > 0 || done > before)
            Write(_mark with { Length = 0 }, done > 0 ? $"{epoch} {done}" : null);

        ForgetRecent();
        if (dropped.Length > 0)
        {
            Complete(file, 0, [.. text[..starts[0]], .. dropped]);
            Write(_mark with { Length = starts[0] + dropped.Length });
            Remember(dropped);
        }

        return done;
    }

    /// <summary>How many bytes of an epoch a publisher wrote to the rotated file before it died, and which lines that file lacks.</summary>
    private (int Written, byte[] Dropped) CompareWithRotated(FileKey? file, ReadOnlySpan<byte> rest)
    {
        byte[] recent = [.. _recent.SelectMany(epoch => epoch)];
        try
        {
            if (RotatedOutput.Read(path, _mark!.Length - recent.Length, recent.Length + rest.Length + 1) is not { } rotated)
                return (0, []);

            if (rotated.Tail is { } whole && whole.AsSpan().StartsWith(recent))
            {
                var tail = whole.AsSpan(recent.Length).TrimEnd((byte)0);
                return (rotated.Modified >= File.GetLastWriteTimeUtc(PathOf(_mark)) && rest.StartsWith(tail) ? tail.Length : 0, []);
            }

            if (rotated.IsCopyOf(file) && rotated.Tail is { } part && recent.AsSpan().StartsWith(part))
                return (0, recent[(part.AsSpan().LastIndexOf((byte)'\n') + 1)..]);

            if (rotated.IsCopyOf(file))
            {
                logger?.FileNoticed($"The output {path} was truncated after {_mark.Length:N0} bytes, and its copy {rotated.Name} lacks "
                    + "the last of them: these results are lost. Rotate it with create instead of copytruncate.");
            }
        }
        catch (InputException e)
        {
            logger?.FileNoticed($"{e.Message} So it is not known whether the rotation of {path} has lost or doubled its last results.");
        }

        return (0, []);
    }

    private void Remember(ReadOnlySpan<byte> items)
    {
        _recent.Enqueue(items.ToArray());
        for (_recentBytes += items.Length; _recentBytes - _recent.Peek().Length > MaxRecentBytes;)
            _recentBytes -= _recent.Dequeue().Length;
    }

    private void ForgetRecent()
    {
        _recent.Clear();
        _recentBytes = 0;
    }

    /// <summary>The bytes to write after the mark's length, excluding the items that rotated files already have.</summary>
    private ReadOnlySpan<byte> Rest(ReadOnlySpan<byte> text, int[] starts, int done) =>
        done >= starts.Length - 1 ? [] : _mark!.Length > 0 ? text[starts[done]..] : (byte[])[.. text[..starts[0]], .. text[starts[done]..]];

    private static void Complete(SafeFileHandle file, long at, ReadOnlySpan<byte> text)
    {
        var there = new byte[Math.Clamp(RandomAccess.GetLength(file) - at, 0, text.Length)];
        var same = there.AsSpan(0, RandomAccess.Read(file, there, at)).CommonPrefixLength(text);
        if (same < text.Length)
        {
            // Any bytes that differ are from a torn write during a power failure.
            RandomAccess.SetLength(file, at + same);
            RandomAccess.Write(file, text[same..], at + same);
        }

        Disk.Flush(file);
    }

    /// <summary>How many of an epoch's items the mark says are in rotated files.</summary>
    private int ItemsRotated(long epoch) =>
        _mark!.Length == 0 && File.Exists(PathOf(_mark)) && Disk.ReadText(PathOf(_mark)).Split(' ') is [var of, var items]
            && of == $"{epoch}" ? int.Parse(items, CultureInfo.InvariantCulture) : 0;

    private void Write(Mark mark, string? note = null)
    {
        try
        {
            if (note is null)
            {
                File.WriteAllBytes(PathOf(mark), []);
            }
            else
            {
                var draft = Path.Combine(_folder, $"{_name}{Guid.NewGuid():N}");
                using (var file = File.OpenHandle(draft, FileMode.CreateNew, FileAccess.Write))
                {
                    RandomAccess.Write(file, Encoding.UTF8.GetBytes(note), 0);
                    Disk.Flush(file);
                }

                Disk.Replace(draft, PathOf(mark));
            }

            Disk.FlushFolder(_folder);
            foreach (var old in Marks().Where(old => old != mark && old.Output == mark.Output && old.Epoch <= mark.Epoch))
                Disk.Delete(PathOf(old));
        }
        catch (Exception e) when (e is IOException or UnauthorizedAccessException)
        {
            throw Unwritable(e);
        }

        _mark = mark;
    }

    private bool IsOthers(Mark mark) => mark.Output != output.ToString();

    private ResultException OwnedByOtherOutput(Mark other) => new(
        $"The output {path} belongs to the stream output {other.Output}. Name another file. "
        + $"If that stream is permanently gone, delete {PathOf(other)} and move the file away.");

    private ResultException Unwritable(Exception e) =>
        new($"The output {path} cannot be written: {e.Message} The silo's user needs to write to its folder, too.", e);

    private List<Mark> Marks() =>
        [
            .. Directory.EnumerateFiles(_folder, "*", new EnumerationOptions { AttributesToSkip = 0 })
                .Select(file => Read(Path.GetFileName(file))).OfType<Mark>(),
        ];

    private string PathOf(Mark mark) =>
        Path.Combine(_folder, string.Create(CultureInfo.InvariantCulture, $"{_name}{mark.Output}.{mark.Epoch}.{mark.Length}{Suffix}"));

    private Mark? Read(string name)
    {
        if (!name.StartsWith(_name, StringComparison.Ordinal) || !name.EndsWith(Suffix, StringComparison.Ordinal))
            return null;

        var parts = name[_name.Length..^Suffix.Length].Split('.');
        return parts.Length > 3 && long.TryParse(parts[^2], CultureInfo.InvariantCulture, out var epoch)
            && long.TryParse(parts[^1], CultureInfo.InvariantCulture, out var length)
            ? new Mark(string.Join('.', parts[..^2]), epoch, length)
            : null;
    }

    private sealed record Mark(string Output, long Epoch, long Length);
}
