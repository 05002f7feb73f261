using Cluster.Data;
using Cluster.Data.Pipelines;
using Cluster.Silo.Data.Pairs;
using Cluster.Silo.Files;
using Cluster.Silo.Files.Records;

namespace Cluster.Silo.Data.Pipelines;

/// <summary>Maps a split through the first stage of a pipeline: from the files to the first shuffles.</summary>
internal sealed class PipelineMapper : Mapper
{
    private readonly StageFlow _flow;
    private readonly List<Reading> _readings;
    private readonly List<string> _warnings = [];
    private readonly RowWriter _part = new();
    private FileRange _range;

    public PipelineMapper(PipelineCode code, int split, int maxLineBytes)
    {
        _flow = new StageFlow(code, 0, maxLineBytes);
        _flow.ConnectOutputs();
        _readings = [.. _flow.Readers.Select(reader => new Reading(reader.Key, reader.Value.Origin, reader.Value.Reader))];
        _part.WriteNumber((ulong)split);
        _readings.ForEach(reading => reading.Reader.Warn = _warnings.Add);
    }

    /// <summary>What may be wrong with the records that were read.</summary>
    public IReadOnlyList<string> Warnings => _warnings;

    /// <summary>Called once, before anything else.</summary>
    public void WriteTo(ShuffleWriter output) => _flow.WriteTo(output);

    /// <summary>Called before the first chunk of a range.</summary>
    public void Begin(FileRange range)
    {
        _range = range;
        ForEachReader(reader => reader.Begin(range));
    }

    public override void Map(ReadOnlySpan<byte> lines, MapOutput output)
    {
        foreach (var reading in _readings)
        {
            if (_range.File.IsReadBy(reading.Source))
            {
                Enter(reading);
                reading.Reader.Read(lines);
                reading.Positions = _flow.Positions;
            }
        }
    }

    /// <summary>Called in place of <see cref="Map"/>, once, for a range of a file that is none of text.</summary>
    public void ReadFile(CancellationToken cancellationToken) => ForEachReader(reader => reader.ReadFile(cancellationToken));

    /// <summary>Called after the last chunk of a range.</summary>
    public void End() => ForEachReader(reader => reader.End());

    /// <summary>Called after the last range of the split.</summary>
    public void Complete()
    {
        foreach (var reading in _readings)
        {
            reading.Reader.Complete();
        }
    }

    private void ForEachReader(Action<RecordReader> act)
    {
        foreach (var reading in _readings.Where(reading => _range.File.IsReadBy(reading.Source)))
        {
            Enter(reading);
            act(reading.Reader);
            reading.Positions = _flow.Positions;
        }
    }

    /// <summary>Each source counts its own items, however the text is cut into chunks.</summary>
    private void Enter(Reading reading)
    {
        _flow.Origin = reading.Origin;
        _flow.Begin(_part.Written);
        _flow.Positions = reading.Positions;
    }

    private sealed class Reading(int source, byte origin, RecordReader reader)
    {
        public int Source { get; } = source;

        public byte Origin { get; } = origin;

        public RecordReader Reader { get; } = reader;

        public ulong Positions { get; set; }
    }
}
