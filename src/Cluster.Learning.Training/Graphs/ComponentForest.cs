namespace Cluster.Learning.Training;

/// <summary>The components that some edges form, by union-find. The root of each is its smallest vertex.</summary>
internal sealed record ComponentForest(int[] Parents) : Partial
{
    public static ComponentForest Of(int vertices, IEnumerable<EdgeBlock> blocks)
    {
        var forest = new ComponentForest([.. Enumerable.Range(0, vertices)]);
        foreach (var block in blocks)
        {
            for (var edge = 0; edge < block.From.Length; edge++)
                forest.Join(block.From[edge], block.First + block.To[edge]);
        }
        return forest;
    }

    public int RootOf(int vertex)
    {
        var parents = Parents;
        while (parents[vertex] != vertex)
            vertex = parents[vertex] = parents[parents[vertex]];
        return vertex;
    }

    public override Partial Merge(Partial other)
    {
        var parents = ((ComponentForest)other).Parents;
        for (var vertex = 0; vertex < parents.Length; vertex++)
            Join(vertex, parents[vertex]);
        return this;
    }

    private void Join(int one, int other)
    {
        if (Parents[one] == Parents[other])
            return;
        (one, other) = (RootOf(one), RootOf(other));
        Parents[Math.Max(one, other)] = Math.Min(one, other);
    }
}
