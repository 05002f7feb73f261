using System.Runtime.CompilerServices;

namespace Cluster.Learning.Training;

/// <summary>
/// A split search with floating-point sums, where row order affects rounding. The order matches scikit-learn's, and does not depend on
/// block boundaries.
/// </summary>
internal abstract class OrderedSearch : SplitSearch
{
    private readonly int[] _rowAtRank;
    private readonly int[] _sorted;
    private readonly int[] _sortedRanks;
    private readonly bool _isWeighted;
    private int _count;

    // The position of the current split, and the position up to which the left sums are current.
    private int _position;
    private int _summed;

    protected OrderedSearch(TreeRows rows, int smallestLeaf)
        : base(rows.Columns, smallestLeaf)
    {
        Weights = rows.Fractions ?? Array.ConvertAll(rows.Weights, weight => (double)weight);
        _isWeighted = rows.IsWeighted;
        _rowAtRank = new int[Distinct];
        _sorted = new int[Weights.Length];
        _sortedRanks = new int[Weights.Length];
    }

    protected double[] Weights { get; }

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
            RowSort.Sort(_sortedRanks.AsSpan(0, rows.Length), rows, _isWeighted);
        }
    }

    protected override void Add(ReadOnlySpan<int> rows, int[] ranks) => Restart(rows, 0);

    protected override void MoveLeft(int rank)
    {
        while (_position < _count && _sortedRanks[_position] == rank)
            _position++;
    }

    /// <summary>The gain of a split, or the worst one if a side is so light that its weight was lost in rounding.</summary>
    protected static double Checked(double gain, double leftWeight, double weight) =>
        leftWeight > 0 && leftWeight < weight ? gain : double.NegativeInfinity;

    /// <summary>Sets the sums of the left side to 0.</summary>
    protected abstract void ClearLeft();

    /// <summary>Puts the split after the first <paramref name="left"/> rows, none of which is summed yet.</summary>
    protected void Restart(ReadOnlySpan<int> rows, int left)
    {
        rows.CopyTo(_sorted);
        (_count, _position, _summed) = (rows.Length, left, 0);
        ClearLeft();
    }

    /// <summary>
    /// Returns the rows needed to update the left sums to the current split. Scikit-learn either adds rows to the previous sums, or
    /// subtracts the right rows from the node's sums in reverse order, whichever is less work. The two round differently.
    /// </summary>
    [MethodImpl(MethodImplOptions.AggressiveInlining)]
    protected ReadOnlySpan<int> Advance(out bool areAdded)
    {
        var from = _summed;
        _summed = _position;
        areAdded = _position - from <= _count - _position;
        return areAdded ? _sorted.AsSpan(from, _position - from) : _sorted.AsSpan(_position, _count - _position);
    }
}
