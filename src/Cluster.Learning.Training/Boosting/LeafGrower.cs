namespace Cluster.Learning.Training;

/// <summary>Grows one tree, always at the leaf with the largest gain.</summary>
/// <remarks>
/// To save rounds, the shards speculatively split the leaves that will probably be next. They work on a draft that is a superset of the
/// tree. The resulting tree does not depend on the speculation.
/// </remarks>
internal sealed class LeafGrower(
    BoostingSettings settings, BoostingPlan plan, GradientUnits units, double ahead, Func<WantedNodes, Task<Histogram[]>> build)
{
    private const int BytesPerRound = 4 << 20;

    private readonly List<BoostedNode> _draft = [default];
    private readonly List<Histogram> _built = [];

    public async Task<BoostedNode[]> GrowAsync()
    {
        var all = (await build(new WantedNodes([.. _draft], [0], units)).ConfigureAwait(false))[0];
        var search = new BinSearch(settings, plan, units, all);
        var root = new Leaf(0, 0, all.Features[0].Aggregate((sum, bin) => sum + bin));
        Examine(search, root, all);

        List<BoostedNode> tree = [default];
        var open = new SortedDictionary<(double Loss, int Node), Leaf>();
        if (root.Split is not null)
            open.Add((0, 0), root);
        for (var splits = (settings.MaxLeafNodes ?? int.MaxValue) - 1; splits > 0 && open.Count > 0; splits--)
        {
            var (key, leaf) = open.First();
            if (leaf.Children is null)
                await DivideAsync(search, Guess(open, splits), isLast: splits == 1).ConfigureAwait(false);
            open.Remove(key);
            tree[key.Node] = leaf.Split!.Node with { Left = tree.Count };
            foreach (var child in leaf.Children!)
            {
                if (child.Split is { } split)
                    open.Add((-split.Node.Gain, tree.Count), child);
                tree.Add(new BoostedNode(search.Value(child.Sums) * settings.LearningRate));
            }
        }
        all.Release();
        _built.ForEach(histogram => histogram.Release());
        return [.. tree];
    }

    // The unsplit leaves that are likely to be split next, judging by the gains known so far. The first is the next split.
    private Leaf[] Guess(SortedDictionary<(double, int), Leaf> open, int splits)
    {
        var count = (int)Math.Max(1, Math.Min(splits * ahead, BytesPerRound / plan.HistogramBytes));
        var queue = new PriorityQueue<Leaf, (double, int)>(open.Take(count).Select(next => (next.Value, next.Key)));
        var likely = new List<Leaf>();
        for (; count > 0 && queue.TryDequeue(out var leaf, out _); count--)
        {
            if (leaf.Children is null)
                likely.Add(leaf);
            foreach (var child in leaf.Children ?? [])
            {
                if (child.Split is { } split)
                    queue.Enqueue(child, (-split.Node.Gain, child.Node));
            }
        }
        return [.. likely];
    }

    // Only the smaller child's rows are summed. Its sibling's histogram is derived by subtraction from the parent's.
    private async Task DivideAsync(BinSearch search, Leaf[] leaves, bool isLast)
    {
        var wanted = new List<(Histogram Parent, Leaf Small, Leaf Large)>();
        foreach (var leaf in leaves)
        {
            var left = new Leaf(_draft.Count, leaf.Depth + 1, leaf.Split!.Left);
            var right = new Leaf(_draft.Count + 1, leaf.Depth + 1, leaf.Sums - left.Sums);
            _draft[leaf.Node] = leaf.Split.Node with { Left = left.Node };
            _draft.AddRange(default(BoostedNode), default);
            if (!isLast && (CanSplit(left) || CanSplit(right)))
                wanted.Add(left.Sums.Rows < right.Sums.Rows ? (leaf.Histogram!, left, right) : (leaf.Histogram!, right, left));
            (leaf.Children, leaf.Histogram) = ([left, right], null);
        }
        if (wanted.Count == 0)
            return;

        var built = await build(new WantedNodes([.. _draft], [.. wanted.Select(pair => pair.Small.Node)], units)).ConfigureAwait(false);
        _built.AddRange(built);
        foreach (var ((parent, small, large), histogram) in wanted.Zip(built))
        {
            parent.Subtract(histogram);
            Examine(search, small, histogram);
            Examine(search, large, parent);
        }
    }

    private bool CanSplit(Leaf leaf) => leaf.Depth != settings.MaxDepth && leaf.Sums.Rows >= 2L * settings.MinSamplesLeaf;

    private void Examine(BinSearch search, Leaf leaf, Histogram histogram)
    {
        if (CanSplit(leaf) && search.Find(histogram, leaf.Sums, isRoot: leaf.Depth == 0) is { } split)
            (leaf.Split, leaf.Histogram) = (split, histogram);
    }

    /// <summary>A node of the draft.</summary>
    private sealed record Leaf(int Node, int Depth, BinSums Sums)
    {
        public BinSplit? Split { get; set; }

        public Histogram? Histogram { get; set; }

        public Leaf[]? Children { get; set; }
    }
}
