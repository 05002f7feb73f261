namespace Cluster.Learning.Training;

/// <summary>The contribution of some rows to a training step.</summary>
/// <param name="Rows">How many rows there are.</param>
/// <param name="Loss">The sum of their losses.</param>
/// <param name="Values">The gradient of that sum with respect to the weights.</param>
/// <param name="Buffers">
/// The network's buffers after these rows. The first shard's buffers are kept, as in PyTorch's <c>DistributedDataParallel</c>.
/// </param>
internal sealed record Gradient(int Rows, double Loss, float[] Values, float[] Buffers)
{
    /// <summary>Adds the gradient of later shards, reusing this instance's array.</summary>
    public Gradient Add(Gradient later)
    {
        var (values, added) = (Values, later.Values);
        for (var i = 0; i < values.Length; i++)
            values[i] += added[i];
        return this with { Rows = Rows + later.Rows, Loss = Loss + later.Loss };
    }
}

/// <summary>
/// The gradients of some shards. Shards are the leaves of a binary tree, and only siblings are added. So each sum has the same operands,
/// whichever silo computes it and in whatever order results arrive.
/// </summary>
internal sealed record ShardSums(List<ShardSums.Node> Nodes) : Partial
{
    public static ShardSums Of(int shard, Gradient gradient) => new([new Node(shard, 1, gradient)]);

    /// <inheritdoc/>
    public override Partial Merge(Partial other)
    {
        foreach (var node in ((ShardSums)other).Nodes)
            Add(node);
        return this;
    }

    /// <summary>The sum of all shards. Call it once: it reuses their memory.</summary>
    public Gradient Total() => Nodes.OrderBy(node => node.First).Select(node => node.Sum).Aggregate((sum, later) => sum.Add(later));

    private void Add(Node node)
    {
        while (Nodes.Find(other => other.Count == node.Count && other.First == (node.First ^ node.Count)) is { } sibling)
        {
            Nodes.Remove(sibling);
            var (left, right) = sibling.First < node.First ? (sibling, node) : (node, sibling);
            node = new Node(left.First, 2 * left.Count, left.Sum.Add(right.Sum));
        }
        Nodes.Add(node);
    }

    /// <summary>The sum of <paramref name="Count"/> shards from <paramref name="First"/> on.</summary>
    internal sealed record Node(int First, int Count, Gradient Sum);
}
