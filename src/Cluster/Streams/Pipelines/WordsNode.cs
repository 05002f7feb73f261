using Cluster.Data;
using Cluster.Data.Pipelines;

namespace Cluster.Streams.Pipelines;

/// <summary><c>SelectMany(line => line.Words())</c>, which the silos know without the program's assembly.</summary>
internal sealed class WordsNode(NodeParts parts) : Node<string>(parts)
{
    /// <summary>The same pipeline with such a node for each call of <see cref="TextExtensions.Words"/>.</summary>
    public static Node Replace(Node node)
    {
        var inputs = node.Parts.Inputs.Select(Replace).ToList();
        return node is SelectManyNode<string, string>
            && MethodCode.IsCallOf(node.Parts.Functions[0], typeof(TextExtensions).GetMethod(nameof(TextExtensions.Words))!)
            ? new WordsNode(new NodeParts(inputs, []))
            : node.With(inputs);
    }

    public override void Connect(Flow flow, Receiver<string> next) => flow.Connect(Input<string>(), new Splitting(next));

    private sealed class Splitting(Receiver<string> next) : Receiver<string>
    {
        public override void Take(string item)
        {
            foreach (var word in item.Words())
                next.Take(word);
        }

        public override void Complete() => next.Complete();
    }
}
