using System.Runtime.CompilerServices;

namespace Cluster.Learning.Training;

/// <summary>Some rows of a shard, ordered so that the rows of each node of the growing tree are adjacent.</summary>
/// <param name="rows">The rows, ascending.</param>
/// <param name="columns">The bins of each feature.</param>
internal sealed class RowPartition(int[] rows, byte[][] columns)
{
    private readonly int[] _spare = new int[rows.Length];
    private Node _root = new(rows.ToArray());

    public int[] Rows => rows;

    /// <summary>Adds a value to the scores of some rows.</summary>
    [MethodImpl(MethodImplOptions.AggressiveOptimization | MethodImplOptions.NoInlining)]
    public static void Add(double value, ReadOnlySpan<int> rows, double[] scores)
    {
        foreach (var row in rows)
            scores[row] += value;
    }

    /// <summary>The rows of each node of the growing tree. Splits from earlier calls are cached.</summary>
    public Memory<int>[] Divide(BoostedNode[] tree)
    {
        var nodes = new Node[tree.Length];
        nodes[0] = _root;
        for (var i = 0; i < tree.Length; i++)
        {
            if (!tree[i].IsLeaf)
                (nodes[tree[i].Left], nodes[tree[i].Left + 1]) = nodes[i].Children ??= Split(nodes[i].Rows, tree[i]);
        }
        return Array.ConvertAll(nodes, node => node.Rows);
    }

    /// <summary>Adds the leaves of the finished tree to the scores, and prepares for the next tree.</summary>
    public void Finish(BoostedNode[] tree, double[] scores)
    {
        foreach (var (node, own) in tree.Zip(Divide(tree)))
        {
            if (node.IsLeaf)
                Add(node.Value, own.Span, scores);
        }
        rows.CopyTo(_root.Rows);
        _root = new Node(_root.Rows);
    }

    // Writes each row to both sides, so that no branch depends on the data.
    [MethodImpl(MethodImplOptions.AggressiveOptimization | MethodImplOptions.NoInlining)]
    private static int MoveLeft(Span<int> rows, byte[] bins, BinSet set, Span<int> spare)
    {
        Span<byte> goesLeft = stackalloc byte[FeatureBins.Missing + 1];
        for (var bin = 0; bin < goesLeft.Length; bin++)
            goesLeft[bin] = (byte)set.Bit((byte)bin);
        var left = 0;
        for (var i = 0; i < rows.Length; i++)
            left += goesLeft[bins[spare[i - left] = rows[left] = rows[i]]];
        spare[..(rows.Length - left)].CopyTo(rows[left..]);
        return left;
    }

    private (Node, Node) Split(Memory<int> parent, BoostedNode split)
    {
        var left = parent.IsEmpty ? 0 : MoveLeft(parent.Span, columns[split.Feature], split.Bins, _spare);
        return (new Node(parent[..left]), new Node(parent[left..]));
    }

    private sealed class Node(Memory<int> rows)
    {
        public Memory<int> Rows => rows;

        public (Node Left, Node Right)? Children { get; set; }
    }
}
