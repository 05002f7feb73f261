using Cluster.Data;
using Cluster.Formats;
using Cluster.Silo.Data.Blocks;
using Cluster.Silo.Data.Messages;
using Cluster.Silo.Data.Pipelines;
using Cluster.Silo.Files;
using Cluster.Silo.Files.Records;

namespace Cluster.Silo.Data.Pairs;

/// <summary>Maps a split: reads its lines, and hands them to the mapper, whose pairs go to the output.</summary>
internal sealed class SplitMap(Mapper mapper, ShuffleWriter output, int maxLineBytes)
{
    private const int BufferBytes = 256 * 1024;
    private readonly List<GarbledText> _garbled = [];
    private readonly List<string> _warnings = [];

    /// <summary>What was no text in the encoding that it was read in.</summary>
    public IReadOnlyList<GarbledText> Garbled => _garbled;

    /// <summary>What may be wrong with the records that a pipeline read.</summary>
    public IReadOnlyList<string> Warnings => [.. _warnings, .. (mapper as PipelineMapper)?.Warnings ?? []];

    /// <summary>The output; the caller disposes of it. <paramref name="read"/> is told of bytes as they are read, the split's length in all.</summary>
    /// <exception cref="InputException">A file is not what it was when the job was planned, or cannot be read.</exception>
    public SegmentSet Run(Split split, Action<long> read, CancellationToken cancellationToken)
    {
        var combiner = output.At(0);
        (mapper as PipelineMapper)?.WriteTo(output);
        foreach (var range in split.Ranges)
        {
            Map(range, combiner, read, cancellationToken);
        }

        (mapper as PipelineMapper)?.Complete();
        return output.Complete();
    }

    /// <summary>Maps a range, and names its file where the mapper fails.</summary>
    private void Map(FileRange range, Combiner combiner, Action<long> read, CancellationToken cancellationToken)
    {
        try
        {
            if (range.File.IsParquet)
            {
                var pipeline = (PipelineMapper)mapper;
                pipeline.Begin(range);
                pipeline.ReadFile(cancellationToken);
                pipeline.End();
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
            throw new InputException(e.Message, e);
        }
        catch (Exception e) when (e is not (InputException or OperationCanceledException))
        {
            throw new MapFailedException(range.File, e);
        }
    }

    private void MapLines(FileRange range, Combiner combiner, Action<long> read, CancellationToken cancellationToken)
    {
        using var reader = new LineReader(range, BufferBytes, maxLineBytes);
        _warnings.AddRange(reader.Warnings.Select(WorkbookWarning.WithRemedy));
        var isDecoded = range.File.Format is { IsUtf8: false };
        long before = 0;
        long garbled = 0;
        (mapper as PipelineMapper)?.Begin(range);
        while (reader.TryRead(out var lines))
        {
            mapper.Map(lines, combiner);
            var now = Math.Clamp(reader.BytesRead, before, range.Length);
            garbled += TextCheck.IsGarbled(lines, isDecoded) ? now - before : 0;
            read(now - before);
            before = now;
            cancellationToken.ThrowIfCancellationRequested();
        }

        (mapper as PipelineMapper)?.End();
        if (garbled > 0)
        {
            _garbled.Add(new GarbledText(range.File.Path, garbled));
        }

        if (range.EndsFile)
        {
            mapper.EndFile(reader.LastLineIsEmpty(), combiner);
        }

        read(range.Length - before);
        reader.ThrowIfChanged();
    }
}
