using System.Runtime.CompilerServices;

namespace Cluster.Learning.Training;

/// <summary>
/// A way to divide the rows of a node: those whose value of <paramref name="Feature"/> is at most <paramref name="Threshold"/> go left.
/// </summary>
/// <param name="Feature">The feature, or -1 when no split was found.</param>
/// <param name="LeftRank">The rank of the largest value that goes left.</param>
/// <param name="Threshold">The midpoint between that value and the next.</param>
/// <param name="Gain">The criterion's score for the split. Scores are comparable only within a node.</param>
internal readonly record struct Split(int Feature, int LeftRank, double Threshold, double Gain)
{
    public static readonly Split None = new(-1, -1, 0, double.NegativeInfinity);
}

/// <summary>Both sides of a split.</summary>
internal readonly record struct Children(double LeftWeight, double LeftImpurity, double RightImpurity);

/// <summary>The rows that a tree is grown from. A row with weight 2 counts as two equal rows; rows with weight 0 are left out.</summary>
/// <param name="Columns">The features.</param>
/// <param name="Weights">How often each row counts.</param>
/// <param name="IsWeighted">Whether the user gave weights. Such trees break ties as scikit-learn 1.9 does, and the others as 1.2.</param>
internal sealed record TreeRows(RankedColumn[] Columns, int[] Weights, bool IsWeighted = false)
{
    /// <summary>Fractional weights. If set, <see cref="Weights"/> only indicates which rows are included.</summary>
    public double[]? Fractions { get; init; }

    /// <summary>Every row of a table, with its weight.</summary>
    public static TreeRows All(RankedTable table)
    {
        if (table.Weights is { } given)
            return new TreeRows(table.Columns, Array.ConvertAll(given, Math.Sign), IsWeighted: true) { Fractions = given };
        var weights = new int[table.Rows];
        Array.Fill(weights, 1);
        return new TreeRows(table.Columns, weights);
    }
}

/// <summary>
/// Finds the best split of a node. Sums are computed and rounded as in scikit-learn, because rounding breaks ties between splits.
/// </summary>
internal abstract class SplitSearch
{
    // As in scikit-learn, values closer than this are treated as equal.
    private const float SmallestGap = 1e-7f;

    private readonly RankSet _set;
    private readonly int[] _present;
    private readonly int[]? _rowsAtRank;
    private readonly int _smallestLeaf;

    protected SplitSearch(RankedColumn[] columns, int smallestLeaf)
    {
        Distinct = columns.Max(column => column.Values.Length);
        _set = new RankSet(Distinct);
        _present = new int[Distinct];
        _smallestLeaf = smallestLeaf;
        if (smallestLeaf > 1)
            _rowsAtRank = new int[Distinct];
    }

    /// <summary>The largest number of distinct values of a feature.</summary>
    protected int Distinct { get; }

    /// <summary>How many numbers <see cref="Value"/> writes.</summary>
    public abstract int Outputs { get; }

    /// <summary>The sum of the weights of the node's rows.</summary>
    public abstract double Weight { get; }

    /// <summary>The node's impurity; 0 when all rows have the same target.</summary>
    public abstract double Impurity { get; }

    /// <summary>Begins a node with these rows.</summary>
    public abstract void Begin(ReadOnlySpan<int> rows);

    /// <summary>Writes the node's prediction.</summary>
    public abstract void Value(Span<double> value);

    /// <summary>Moves the rows whose rank is at most <paramref name="leftRank"/> to the front, and returns their count.</summary>
    public abstract int Partition(Span<int> rows, int[] ranks, int leftRank);

    /// <summary>Computes the children's statistics if the node's first <paramref name="left"/> rows go left.</summary>
    public abstract Children Divide(ReadOnlySpan<int> rows, int left);

    /// <summary>Tries all splits on one feature. Replaces <paramref name="best"/> only with a strictly better split.</summary>
    /// <remarks>It may change the order of rows.</remarks>
    /// <returns>False if the feature is constant in the node.</returns>
    public virtual bool Try(int feature, RankedColumn column, Span<int> rows, ref Split best)
    {
        var ranks = column.Ranks;
        var present = RanksOf(rows, ranks);
        Arrange(rows, ranks, present);
        if (!AreApart(column, present[0], present[^1]))
            return false;

        Add(rows, ranks);
        if (_rowsAtRank is { } rowsAtRank)
        {
            foreach (var row in rows)
                rowsAtRank[ranks[row]]++;
        }

        var left = 0;
        for (var i = 0; i < present.Length; i++)
        {
            var rank = present[i];
            var leavesAreLarge = _rowsAtRank is null || (left >= _smallestLeaf && rows.Length - left >= _smallestLeaf);
            if (i > 0 && AreApart(column, present[i - 1], rank) && leavesAreLarge)
            {
                var gain = Gain();
                if (gain > best.Gain)
                    best = Between(feature, column, present[i - 1], rank, gain);
            }
            MoveLeft(rank);
            if (_rowsAtRank is null)
                continue;
            left += _rowsAtRank[rank];
            _rowsAtRank[rank] = 0;
        }
        return true;
    }

    [MethodImpl(MethodImplOptions.AggressiveInlining)]
    protected static bool AreApart(RankedColumn column, int lower, int higher) =>
        (column.Lowest ?? column.Values)[higher] > column.Values[lower] + SmallestGap;

    protected static Split Between(int feature, RankedColumn column, int lower, int higher, double gain) =>
        new(feature, lower, column.Values[lower] / 2.0 + (column.Lowest ?? column.Values)[higher] / 2.0, gain);

    /// <summary>The ranks of some rows, each once and in ascending order. Valid until the next call.</summary>
    protected ReadOnlySpan<int> RanksOf(ReadOnlySpan<int> rows, int[] ranks)
    {
        _set.Add(rows, ranks);
        return _present.AsSpan(0, _set.Drain(_present));
    }

    /// <summary>Sorts rows by rank, where their order matters. The ranks that occur are given in ascending order.</summary>
    protected virtual void Arrange(Span<int> rows, int[] ranks, ReadOnlySpan<int> present)
    {
    }

    /// <summary>Adds up the rows by rank, and puts all rows to the right of the split.</summary>
    protected abstract void Add(ReadOnlySpan<int> rows, int[] ranks);

    /// <summary>Moves the rows with this rank to the left, and clears any counts kept for the rank.</summary>
    protected abstract void MoveLeft(int rank);

    /// <summary>The score of the current split; higher is better.</summary>
    protected abstract double Gain();
}
