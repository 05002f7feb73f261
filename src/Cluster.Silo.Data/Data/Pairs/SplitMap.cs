using Cluster.Data;
using Cluster.Formats;
using Cluster.Silo.Data.Blocks;
using Cluster.Silo.Files;
using Cluster.Silo.Files.Records;

namespace Cluster.Silo.Data.Pairs;

/// <summary>Reads the ranges of a split and writes pairs for the shuffles. A subclass turns the lines into pairs.</summary>
internal abstract class SplitMap(int maxLineBytes)
{
    private const int BufferBytes = 256 * 1024;

    /// <summary>Whether the lines need not be text.</summary>
    protected virtual bool TakesAnyBytes => false;

    /// <summary>
    /// Returns the output, which the caller must dispose. <paramref name="read"/> receives byte counts that sum to the split's length.
    /// </summary>
    /// <exception cref="InputException">A file has changed since the job was planned, or cannot be read.</exception>
    public SegmentSet Run(Split split, ShuffleWriter output, Action<long> read, CancellationToken cancellationToken)
    {
        var combiner = output.At(0);
        WriteTo(output);
        foreach (var range in split.Ranges)
            MapRange(range, combiner, read, cancellationToken);

        Complete();
        return output.Complete();
    }

    /// <summary>The line or row that is being mapped, or null if it is not known.</summary>
    protected virtual string? PlaceIn(FileRange range) => null;

    /// <summary>Maps a chunk of whole lines.</summary>
    protected abstract void Map(ReadOnlySpan<byte> lines, Combiner combiner);

    /// <summary>Called in place of <see cref="Map"/> for a range of a Parquet file.</summary>
    protected abstract void ReadParquet(FileRange range, CancellationToken cancellationToken);

    /// <summary>Called once, before the first range.</summary>
    protected virtual void WriteTo(ShuffleWriter output)
    {
    }

    protected virtual void BeginRange(FileRange range)
    {
    }

    protected virtual void EndRange()
    {
    }

    /// <summary>Called after each range, even if it failed.</summary>
    protected virtual void CloseRange()
    {
    }

    /// <summary>Called after a range that reaches the end of its text file.</summary>
    protected virtual void EndFile(bool lastLineIsEmpty, Combiner combiner)
    {
    }

    /// <summary>Called once, after the last range.</summary>
    protected virtual void Complete()
    {
    }

    /// <summary>Maps a range, and adds the file's name to mapper errors.</summary>
    private void MapRange(FileRange range, Combiner combiner, Action<long> read, CancellationToken cancellationToken)
    {
        try
        {
            if (range.File.IsParquet)
            {
                BeginRange(range);
                ReadParquet(range, cancellationToken);
                EndRange();
                range.File.ThrowIfChanged();
                read(range.Length);
            }
            else
            {
                MapLines(range, combiner, read, cancellationToken);
            }

            combiner.FoldWaiting();
        }
        catch (KeyTooLongException e)
        {
            throw new InputException($"{e.Message} It is in the input file {range.File.Path}.", e);
        }
        catch (TableException e)
        {
            throw new InputException(CsvRemedies.Explain(e), e);
        }
        catch (Exception e) when (e is not (InputException or OperationCanceledException))
        {
            throw new MapFailedException(PlaceIn(range) is { } place ? $"{place} of {range.File.Path}" : range.File.Path, e);
        }
        finally
        {
            CloseRange();
        }
    }

    private void MapLines(FileRange range, Combiner combiner, Action<long> read, CancellationToken cancellationToken)
    {
        using var reader = new LineReader(range, BufferBytes, maxLineBytes, TakesAnyBytes);
        long before = 0;
        BeginRange(range);
        while (reader.TryRead(out var lines))
        {
            Map(lines, combiner);
            var now = Math.Clamp(reader.BytesRead, before, range.Length);
            read(now - before);
            before = now;
            cancellationToken.ThrowIfCancellationRequested();
        }

        EndRange();
        if (range.EndsFile)
            EndFile(reader.LastLineIsEmpty(), combiner);

        read(range.Length - before);
        reader.ThrowIfChanged();
    }
}

/// <summary>Passes the lines of a split to a <see cref="Mapper"/>.</summary>
internal sealed class LineMap(Mapper mapper, int maxLineBytes) : SplitMap(maxLineBytes)
{
    protected override bool TakesAnyBytes => mapper is WordCountMapper { CountsBytes: true };

    protected override void Map(ReadOnlySpan<byte> lines, Combiner combiner) => mapper.Map(lines, combiner);

    protected override void EndFile(bool lastLineIsEmpty, Combiner combiner) => mapper.EndFile(lastLineIsEmpty, combiner);

    protected override void ReadParquet(FileRange range, CancellationToken cancellationToken) =>
        throw new InputException($"{range.File.Path} is a Parquet file, and a mapper reads text. Read it with a pipeline.");
}
