using Cluster.Data.Pipelines;
using Cluster.Silo.Data.Pairs;
using Cluster.Silo.Files;
using Cluster.Silo.Files.Records;

namespace Cluster.Silo.Data.Pipelines;

/// <summary>Maps a split through the first stage of a pipeline: from the files to the first shuffles.</summary>
internal sealed class PipelineMap : SplitMap
{
    private readonly StageFlow _flow;
    private readonly List<Reading> _readings;
    private readonly RowWriter _part = new();
    private readonly int _maxLineBytes;
    private FileRange _range;
    private RecordReader? _current;

    public PipelineMap(PipelineCode code, int split, TaskTables? tables, int maxLineBytes)
        : base(maxLineBytes)
    {
        _maxLineBytes = maxLineBytes;
        _flow = new StageFlow(code, 0, tables, maxLineBytes);
        _flow.ConnectOutputs();
        _readings = [.. _flow.Readers.Select(reader => new Reading(reader.Key, reader.Value.Origin, reader.Value.Reader))];
        _part.WriteNumber((ulong)split);
    }

    protected override void WriteTo(ShuffleWriter output) => _flow.WriteTo(output);

    protected override string? PlaceIn(FileRange range) => _current is not { Current: > 0 and var number } ? null
        : range.File.IsParquet ? $"row {number:N0}"
        : $"line {LineNumbers.Before(range, _maxLineBytes) + number:N0}";

    protected override void BeginRange(FileRange range)
    {
        _range = range;
        _readings.ForEach(reading => reading.Reader.Current = 0);
        ForEachReader(reader => reader.Begin(range));
    }

    protected override void Map(ReadOnlySpan<byte> lines, Combiner combiner)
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

    protected override void ReadParquet(FileRange range, CancellationToken cancellationToken) =>
        ForEachReader(reader => reader.ReadFile(cancellationToken));

    protected override void EndRange() => ForEachReader(reader => reader.End());

    protected override void CloseRange() => _readings.ForEach(reading => (reading.Reader as IDisposable)?.Dispose());

    protected override void Complete()
    {
        foreach (var reading in _readings)
            reading.Reader.Complete();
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
        _current = reading.Reader;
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
