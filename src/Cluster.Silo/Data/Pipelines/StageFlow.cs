using Cluster.Data;
using Cluster.Data.Pipelines;
using Cluster.Silo.Data.Pairs;
using Cluster.Silo.Files.Records;

namespace Cluster.Silo.Data.Pipelines;

/// <summary>
/// Connects what one stage of a pipeline does: from its files, or the pairs that it takes, to the pairs that it puts out.
/// </summary>
internal sealed class StageFlow(PipelineCode code, int stage, TaskTables? tables, int maxLineBytes) : Flow
{
    private readonly List<(Node Node, ChannelOutput Output, int? Target)> _outputs = [];

    /// <summary>What takes the stage's pairs, in the order of the channels.</summary>
    public SortedList<byte, (IGatheringNode Node, Draining Draining)> Drainings { get; } = [];

    /// <summary>The readers of the stage's files, by the number of the source.</summary>
    public SortedList<int, (byte Origin, RecordReader Reader)> Readers { get; } = [];

    /// <summary>Connects all that the stage feeds.</summary>
    public void ConnectOutputs()
    {
        foreach (var channel in code.FedBy(stage).ToList())
        {
            var node = (Node)channel.Node;
            var isResult = node == code.Result && !code.IsCarried;
            var output = new ChannelOutput(isResult ? null : code.PrefixOf(channel));
            _outputs.Add((node, output, isResult ? null : channel.Shuffle - stage));
            channel.Node.Feed(this, output);
        }
    }

    /// <summary>Says where the pairs go that the stage puts out.</summary>
    public void WriteTo(ShuffleWriter writer)
    {
        foreach (var (_, output, target) in _outputs)
        {
            output.Target = target is { } shuffle ? writer.At(shuffle) : writer.Result();
        }
    }

    public override void Connect<T>(Node<T> node, Receiver<T> next)
    {
        if (node is not GatheringNode<T> gathering)
        {
            node.Connect(this, next);
        }
        else if (code.StageOf(node) == stage)
        {
            Drainings.Add(code.OriginOf(node), (gathering, gathering.Drain(this, next)));
        }
    }

    public override Receiver<T> WriteTable<T>(MapOutput files) => new TableWriting<T>(() => tables!.CreateWriter<T>(), files);

    public override TaskModel OpenModel(PinnedModel model) => tables!.Models.Open(model);

    public override void Read<T>(SourceNode<T> source, Receiver<T> next)
    {
        if (stage > 0)
        {
            return;
        }

        Readers.Add(code.IndexOf(source), (code.OriginOf(source), source switch
        {
            TextNode => new LineRecordReader((Receiver<string>)(object)next),
            CsvNode<T> => new CsvReader<T>(next, source.Settings.Csv!, maxLineBytes),
            ParquetNode<T> => new ParquetRecords<T>(next),
            TableNode<T> => new ParquetRecords<T>(next, tables?.BindingOf(code.IndexOf(source))),
            JsonNode<T> => new JsonReader<T>(next, maxLineBytes),
            _ => throw new InvalidOperationException($"No reader is known for {source.GetType().Name}."),
        }));
    }
}
