namespace Cluster.Learning.Training;

/// <summary>Finds splits whose sides are as close to their mean as possible (squared error).</summary>
/// <param name="table">The rows of the tree.</param>
/// <param name="targets">The number to predict for each row.</param>
/// <param name="smallestLeaf">How many rows each side of a split must have.</param>
internal sealed class MeanSearch(TreeRows table, double[] targets, int smallestLeaf) : OrderedSearch(table, smallestLeaf)
{
    private double _weight;
    private double _sum;
    private double _squares;
    private double _leftWeight;
    private double _leftSum;

    public override int Outputs => 1;

    public override double Weight => _weight;

    public override double Impurity => Variance(_squares, _sum, _weight);

    public override void Begin(ReadOnlySpan<int> rows)
    {
        _weight = _sum = _squares = 0;
        foreach (var row in rows)
        {
            var target = Weights[row] * targets[row];
            _weight += Weights[row];
            _sum += target;
            _squares += target * targets[row];
        }
    }

    public override void Value(Span<double> value) => value[0] = _sum / _weight;

    public override Children Divide(ReadOnlySpan<int> rows, int left)
    {
        Restart(rows, left);
        SumLeft();
        var squares = 0.0;
        foreach (var row in rows[..left])
            squares += Weights[row] * targets[row] * targets[row];
        return new Children(
            _leftWeight, Variance(squares, _leftSum, _leftWeight), Variance(_squares - squares, _sum - _leftSum, _weight - _leftWeight));
    }

    protected override void ClearLeft() => _leftWeight = _leftSum = 0;

    protected override double Gain()
    {
        SumLeft();
        var right = _sum - _leftSum;
        return Checked(_leftSum * _leftSum / _leftWeight + right * right / (_weight - _leftWeight), _leftWeight, _weight);
    }

    private void SumLeft()
    {
        var rows = Advance(out var areAdded);
        if (areAdded)
        {
            foreach (var row in rows)
                Add(row, Weights[row]);
            return;
        }

        (_leftWeight, _leftSum) = (_weight, _sum);
        for (var i = rows.Length - 1; i >= 0; i--)
            Add(rows[i], -Weights[rows[i]]);
    }

    private void Add(int row, double weight)
    {
        _leftWeight += weight;
        _leftSum += weight * targets[row];
    }

    private static double Variance(double squares, double sum, double weight) => squares / weight - sum / weight * (sum / weight);
}
