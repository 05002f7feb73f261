namespace Cluster.Learning.Training;

/// <summary>
/// The <see cref="Scatter"/> of some blocks. Groups of rows are the leaves of a binary tree over the row numbers, and only siblings are
/// added. So the bits depend neither on how the table is cut, nor on the order of merging.
/// </summary>
/// <param name="Nodes">The complete subtrees whose sibling is incomplete, by their first row.</param>
/// <param name="Edges">The rows of groups that continue in other blocks.</param>
internal sealed record ScatterTree(Dictionary<long, Scatter> Nodes, List<FeatureBlock> Edges) : Partial
{
    private const int Group = Scatter.GroupRows;

    /// <inheritdoc cref="Reducer.Check(TableRange)"/>
    public static ScatterTree Of(FeatureBlock block)
    {
        var (tree, spares) = (new ScatterTree([], []), new Stack<double[]>());
        for (int start = 0, end; start < block.Rows; start = end)
        {
            var first = block.FirstRow + start;
            end = Math.Min(block.Rows, start + Group - (int)(first % Group));
            if (end - start == Group)
                tree.Add(first, Scatter.Of(block.Columns, start, Group, spares.TryPop(out var spare) ? spare : null), spares);
            else
                tree.Edges.Add(new FeatureBlock(first, Array.ConvertAll(block.Columns, all => all[start..end]), new double[end - start]));
        }

        // Bad values show in the sums, so a good block is read only once.
        if (!tree.Nodes.Values.All(node => node.Origin.Select((x, i) => Math.Abs(x) + 2 * Math.Sqrt(node[i, i])).All(IsSmall)))
            Reducer.Check(block);
        tree.Edges.ForEach(Reducer.Check);
        return tree;

        static bool IsSmall(double bound) => bound <= Reducer.Largest;
    }

    public override Partial Merge(Partial other)
    {
        var tree = (ScatterTree)other;
        foreach (var (first, node) in tree.Nodes)
            Add(first, node);
        foreach (var edge in tree.Edges)
        {
            Edges.Add(edge);
            if (Edges.FindAll(IsNeighbour) is var pieces && pieces.Sum(piece => piece.Rows) == Group)
            {
                Add(edge.FirstRow / Group * Group, Join(pieces));
                Edges.RemoveAll(IsNeighbour);
            }

            bool IsNeighbour(FeatureBlock piece) => piece.FirstRow / Group == edge.FirstRow / Group;
        }
        return this;
    }

    /// <summary>The scatter of the table, once all blocks are merged. This consumes the tree.</summary>
    public Scatter Finish() => Nodes.OrderBy(node => node.Key).Select(node => node.Value).Concat(Edges.Count > 0 ? [Join(Edges)] : [])
        .Aggregate((all, next) => all.Append(next));

    private static Scatter Join(List<FeatureBlock> pieces)
    {
        var columns = Array.ConvertAll(pieces[0].Columns, _ => new double[Group]);
        foreach (var piece in pieces)
        {
            for (var i = 0; i < columns.Length; i++)
                piece.Columns[i].CopyTo(columns[i], piece.FirstRow % Group);
        }
        return Scatter.Of(columns, 0, pieces.Sum(piece => piece.Rows));
    }

    private void Add(long first, Scatter node, Stack<double[]>? spares = null)
    {
        while ((first ^ node.Rows) is var place && Nodes.TryGetValue(place, out var sibling) && sibling.Rows == node.Rows)
        {
            Nodes.Remove(place);
            spares?.Push((place < first ? node : sibling).Products);
            (first, node) = place < first ? (place, sibling.Append(node)) : (first, node.Append(sibling));
        }
        Nodes.Add(first, node);
    }
}
