namespace Cluster.Learning.Training;

/// <summary>Finds splits whose sides are as close to their mean as possible (squared error).</summary>
/// <remarks>
/// Sums of targets are rounded, so their order matters. It is that of scikit-learn, and does not depend on how the table is cut into
/// blocks.
/// </remarks>
internal sealed class MeanSearch : SplitSearch
{
    private readonly double[] _targets;
    private readonly int[] _weights;
    private readonly int[] _rowAtRank;
    private readonly int[] _sorted;
    private readonly int[] _sortedRanks;
    private int _count;
    private long _weight;
    private double _sum;
    private double _squares;

    // The split between two ranks, and the rows whose sum was taken last.
    private int _position;
    private int _summed;
    private long _leftWeight;
    private double _leftSum;

    /// <param name="rows">The rows of the tree.</param>
    /// <param name="targets">The number to predict for each row.</param>
    /// <param name="smallestLeaf">How many rows each side of a split must have.</param>
    public MeanSearch(TreeRows rows, double[] targets, int smallestLeaf)
        : base(rows.Columns, smallestLeaf)
    {
        _targets = targets;
        _weights = rows.Weights;
        _rowAtRank = new int[Distinct];
        _sorted = new int[targets.Length];
        _sortedRanks = new int[targets.Length];
    }

    public override int Outputs => 1;

    public override long Weight => _weight;

    public override double Impurity => Variance(_squares, _sum, _weight);

    public override void Begin(ReadOnlySpan<int> rows)
    {
        _count = rows.Length;
        _weight = 0;
        _sum = _squares = 0;
        foreach (var row in rows)
        {
            var target = _weights[row] * _targets[row];
            _weight += _weights[row];
            _sum += target;
            _squares += target * _targets[row];
        }
    }

    public override void Value(Span<double> value) => value[0] = _sum / _weight;

    // Rows that go right are exchanged with the last ones, which decides the order of later sums.
    public override int Partition(Span<int> rows, int[] ranks, int leftRank)
    {
        var (next, end) = (0, rows.Length);
        while (next < end)
        {
            if (ranks[rows[next]] <= leftRank)
                next++;
            else
                (rows[next], rows[--end]) = (rows[end], rows[next]);
        }
        return end;
    }

    public override Children Divide(ReadOnlySpan<int> rows, int left)
    {
        rows.CopyTo(_sorted);
        _summed = 0;
        _leftWeight = 0;
        _leftSum = 0;
        _position = left;
        SumLeft();
        var squares = 0.0;
        foreach (var row in rows[..left])
            squares += _weights[row] * _targets[row] * _targets[row];
        return new Children(
            _leftWeight, Variance(squares, _leftSum, _leftWeight), Variance(_squares - squares, _sum - _leftSum, _weight - _leftWeight));
    }

    protected override void Arrange(Span<int> rows, int[] ranks, ReadOnlySpan<int> present)
    {
        if (present.Length == rows.Length)
        {
            // All ranks differ, so there is one order.
            foreach (var row in rows)
                _rowAtRank[ranks[row]] = row;
            for (var i = 0; i < rows.Length; i++)
                rows[i] = _rowAtRank[present[i]];
            present.CopyTo(_sortedRanks);
        }
        else
        {
            for (var i = 0; i < rows.Length; i++)
                _sortedRanks[i] = ranks[rows[i]];
            RowSort.Sort(_sortedRanks.AsSpan(0, rows.Length), rows);
        }
    }

    protected override void Add(ReadOnlySpan<int> rows, int[] ranks)
    {
        rows.CopyTo(_sorted);
        _position = _summed = 0;
        _leftWeight = 0;
        _leftSum = 0;
    }

    protected override void MoveLeft(int rank)
    {
        while (_position < _count && _sortedRanks[_position] == rank)
            _position++;
    }

    protected override double Gain()
    {
        SumLeft();
        var right = _sum - _leftSum;
        return _leftSum * _leftSum / _leftWeight + right * right / (_weight - _leftWeight);
    }

    // Scikit-learn adds rows to the last sum, or takes them off the sum of all, whichever is less work. The results are rounded
    // differently.
    private void SumLeft()
    {
        if (_position - _summed <= _count - _position)
        {
            for (var i = _summed; i < _position; i++)
                Add(_sorted[i], 1);
        }
        else
        {
            (_leftWeight, _leftSum) = (_weight, _sum);
            for (var i = _count - 1; i >= _position; i--)
                Add(_sorted[i], -1);
        }
        _summed = _position;
    }

    private void Add(int row, int sign)
    {
        _leftWeight += sign * _weights[row];
        _leftSum += sign * _weights[row] * _targets[row];
    }

    private static double Variance(double squares, double sum, double weight) => squares / weight - sum / weight * (sum / weight);
}
