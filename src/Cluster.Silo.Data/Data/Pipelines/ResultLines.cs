using Cluster.Data.Pipelines;
using Cluster.Silo.Data.Blocks;
using Cluster.Silo.Data.Messages;
using Cluster.Silo.Data.Pairs;

namespace Cluster.Silo.Data.Pipelines;

/// <summary>Formats a task's part of a CSV or JSON result, so that the write task only merges lines.</summary>
/// <remarks>A line's key is the item's position and then the text. Its value is the position's length, negated; an item's is 1.</remarks>
internal sealed class ResultLines(string? format) : ResultSink
{
    private readonly RowWriter _key = new();

    public static bool AreWanted(PipelineCode pipeline, JobPlan plan) =>
        pipeline.Format is ItemFormats.Csv or ItemFormats.EscapedCsv or ItemFormats.Json && plan.Partitions > JobPlan.PartitionsPerSilo;

    /// <summary>Replaces the items in a segment with their lines.</summary>
    public static void Format(SegmentSet output, int segment, PipelineCode pipeline, CancellationToken cancellationToken)
    {
        if (output.BlockCount(segment) == 0)
            return;

        var lines = new ResultLines(pipeline.Format);
        var run = StageRun.Last(pipeline, lines, cancellationToken);
        var writer = new PairWriter(block => output.Append(segment, block));
        foreach (var block in output.Drain(segment))
        {
            var item = new PairReader(block);
            while (item.Read())
            {
                var position = item.Key[..Flow.LengthOfPosition(item.Key)];
                lines._key.Length = 0;
                lines._key.Write(position);
                run.Take(item.Key, item.Value);
                writer.Write(lines._key.Written, -position.Length);
            }
        }

        writer.Flush();
    }

    /// <summary>Passes lines to the result, and items to the stage that formats them.</summary>
    public static PairMerge.TakePair Into(PipelineResult result, StageRun last) => (key, value) =>
    {
        if (value < 0)
            result.AddItem(key[(int)-value..]);
        else
            last.Take(key, value);
    };

    public override Receiver<T> Open<T>() => new Formatting<T>(ItemFormats.Of<T>(format), _key);

    private sealed class Formatting<T>(ItemFormat<T> format, RowWriter to) : Receiver<T>
    {
        public override void Take(T item) => format.Write(to, item);

        public override void Complete()
        {
        }
    }
}
