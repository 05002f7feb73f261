namespace Cluster.Learning.Training;

/// <summary>Finds splits that separate classes where weights are not integers. <see cref="ClassSearch"/> is faster, as it counts.</summary>
internal sealed class WeightedClassSearch(TreeRows table, int[] classes, int count, ClassCriterion criterion, int smallestLeaf)
    : OrderedSearch(table, smallestLeaf)
{
    // A model file restores a leaf exactly only if its values are integers, so each node's class weights are scaled to this total.
    private const double Shares = 1L << 50;

    private readonly double[] _node = new double[count];
    private readonly double[] _left = new double[count];
    private readonly double[] _right = new double[count];
    private double _weight;
    private double _leftWeight;

    public override int Outputs => _node.Length;

    public override double Weight => _weight;

    public override double Impurity => ClassSearch.ImpurityOf(criterion, _node, _weight);

    public override void Begin(ReadOnlySpan<int> rows)
    {
        ClearLeft();
        foreach (var row in rows)
            Add(row, Weights[row]);
        _left.CopyTo(_node, 0);
        _weight = _leftWeight;
    }

    public override void Value(Span<double> value)
    {
        for (var i = 0; i < value.Length; i++)
            value[i] = Math.Round(_node[i] / _weight * Shares);
    }

    public override Children Divide(ReadOnlySpan<int> rows, int left)
    {
        Restart(rows, left);
        return Sides();
    }

    protected override void ClearLeft()
    {
        Array.Clear(_left);
        _leftWeight = 0;
    }

    protected override double Gain()
    {
        var sides = Sides();
        return Checked(-(_weight - _leftWeight) * sides.RightImpurity - _leftWeight * sides.LeftImpurity, _leftWeight, _weight);
    }

    private Children Sides()
    {
        var rows = Advance(out var areAdded);
        if (areAdded)
        {
            foreach (var row in rows)
                Add(row, Weights[row]);
        }
        else
        {
            _node.CopyTo(_left, 0);
            _leftWeight = _weight;
            for (var i = rows.Length - 1; i >= 0; i--)
                Add(rows[i], -Weights[rows[i]]);
        }

        for (var i = 0; i < _right.Length; i++)
            _right[i] = _node[i] - _left[i];
        return new Children(
            _leftWeight,
            ClassSearch.ImpurityOf(criterion, _left, _leftWeight),
            ClassSearch.ImpurityOf(criterion, _right, _weight - _leftWeight));
    }

    private void Add(int row, double weight)
    {
        _left[classes[row]] += weight;
        _leftWeight += weight;
    }
}
