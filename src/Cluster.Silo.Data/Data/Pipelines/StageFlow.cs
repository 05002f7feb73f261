using Cluster.Data;
using Cluster.Data.Pipelines;
using Cluster.Silo.Data.Pairs;
using Cluster.Silo.Files.Records;

namespace Cluster.Silo.Data.Pipelines;

/// <summary>Connects the operators of one pipeline stage, from its input files or pairs to its output pairs.</summary>
internal sealed class StageFlow(PipelineCode code, int stage, TaskTables? tables, int maxLineBytes) : Flow
{
    private readonly List<(Node Node, ChannelOutput Output, int? Target)> _outputs = [];

    /// <summary>The consumers of the stage's input pairs, in channel order.</summary>
    public SortedList<byte, (IGatheringNode Node, PairReceiver Receiver)> Receivers { get; } = [];

    /// <summary>The readers of the stage's files, by the number of the source.</summary>
    public SortedList<int, (byte Origin, RecordReader Reader)> Readers { get; } = [];

    /// <summary>Connects all channels that the stage writes to.</summary>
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

    /// <summary>Directs the stage's output to a writer.</summary>
    public void WriteTo(ShuffleWriter writer)
    {
        foreach (var (_, output, target) in _outputs)
            output.Target = target is { } shuffle ? writer.At(shuffle) : writer.Result();
    }

    public override void Connect<T>(Node<T> node, Receiver<T> next)
    {
        if (node is not GatheringNode<T> gathering)
            node.Connect(this, next);
        else if (code.StageOf(node) == stage)
            Receivers.Add(code.OriginOf(node), (gathering, gathering.Drain(this, next)));
    }

    public override Receiver<T> WriteTable<T>(MapOutput files) => new TableWriting<T>(() => tables!.CreateWriter<T>(), files);

    public override TaskModel OpenModel(PinnedModel model) => tables!.OpenModel(model);

    public override void Read<T>(SourceNode<T> source, Receiver<T> next)
    {
        if (stage > 0)
            return;

        Readers.Add(code.IndexOf(source), (code.OriginOf(source), source switch
        {
            TextNode => new LineRecordReader((Receiver<string>)(object)next),
            CsvNode<T> => new CsvReader<T>(next, source.Settings.Csv!, maxLineBytes),
            ParquetNode<T> => new ParquetRecords<T>(next),
            TableNode<T> => new ParquetRecords<T>(next, tables?.BindingOf(code.IndexOf(source)))
            {
                DeletedIn = file => tables?.DeletedIn(file, code.IndexOf(source)),
            },
            JsonNode<T> => new JsonReader<T>(next, maxLineBytes),
            _ => throw new InvalidOperationException($"No reader is known for {source.GetType().Name}."),
        }));
    }
}
