using System.Numerics;
using System.Runtime.CompilerServices;

namespace Cluster.Learning.Training;

/// <summary>The impurity measure for classification.</summary>
internal enum ClassCriterion
{
    /// <summary>The chance that two rows of the node have different classes.</summary>
    Gini,

    /// <summary>The Shannon entropy of the node's classes, in bits.</summary>
    Entropy,
}

/// <summary>Finds splits that separate classes.</summary>
internal sealed class ClassSearch : SplitSearch
{
    private readonly ClassCriterion _criterion;
    private readonly int[] _classes;
    private readonly int[] _weights;
    private readonly int _count;
    private readonly int[] _atRank;
    private readonly int[] _aside;

    // The classes and weights of the rows that were counted last, in their order: each feature reads them.
    private readonly (int Class, int Weight)[] _ofRows;
    private readonly int[]? _allRanks;
    private readonly long[] _node;
    private readonly long[] _left;
    private readonly long[] _right;
    private long _weight;
    private long _leftWeight;
    private long _leftSquares;
    private long _rightSquares;

    /// <param name="rows">The rows of the tree.</param>
    /// <param name="classes">The class of each row, from 0.</param>
    /// <param name="count">How many classes there are.</param>
    /// <param name="criterion">The impurity measure.</param>
    /// <param name="smallestLeaf">How many rows each side of a split must have.</param>
    public ClassSearch(TreeRows rows, int[] classes, int count, ClassCriterion criterion, int smallestLeaf)
        : base(rows.Columns, smallestLeaf)
    {
        if ((long)Distinct * count > Array.MaxLength)
        {
            throw new InvalidOperationException(
                $"A column has {Distinct:N0} distinct values and the target {count:N0} classes, too many to count together. "
                + $"Round the values of that column.");
        }

        _criterion = criterion;
        _classes = classes;
        _weights = rows.Weights;
        _count = count;
        _atRank = new int[Distinct * count];
        _aside = new int[classes.Length];
        _ofRows = new (int, int)[classes.Length];
        if (count == 2 && criterion == ClassCriterion.Gini && smallestLeaf == 1)
            _allRanks = [.. Enumerable.Range(0, Distinct)];
        _node = new long[count];
        _left = new long[count];
        _right = new long[count];
    }

    /// <summary>A search for a target that holds class numbers.</summary>
    public static SplitSearch For(TreeRows rows, double[] target, ClassCriterion criterion, int smallestLeaf)
    {
        var classes = ClassNumbers.From(target, out var count);
        return rows.Fractions is null
            ? new ClassSearch(rows, classes, count, criterion, smallestLeaf)
            : new WeightedClassSearch(rows, classes, count, criterion, smallestLeaf);
    }

    public override int Outputs => _count;

    public override double Weight => _weight;

    public override double Impurity => ImpurityOf(_node, _weight);

    public override void Begin(ReadOnlySpan<int> rows)
    {
        Count(rows, _node);
        _weight = 0;
        foreach (var count in _node)
            _weight += count;
    }

    public override void Value(Span<double> value)
    {
        for (var i = 0; i < value.Length; i++)
            value[i] = _node[i];
    }

    // Both sides keep their order, so that columns are read from front to back.
    public override int Partition(Span<int> rows, int[] ranks, int leftRank)
    {
        var (aside, left, right) = (_aside, 0, 0);

        // Branchless, because the branch would be unpredictable. The sign bit marks each row's side.
        foreach (ref var row in rows)
            row |= (leftRank - ranks[row]) & int.MinValue;
        foreach (var marked in rows)
        {
            var isLeft = ~marked >>> 31;
            rows[left] = aside[right] = marked & int.MaxValue;
            left += isLeft;
            right += 1 - isLeft;
        }
        _aside.AsSpan(0, right).CopyTo(rows[left..]);
        return left;
    }

    public override Children Divide(ReadOnlySpan<int> rows, int left)
    {
        Count(rows[..left], _left);
        _leftWeight = 0;
        for (var i = 0; i < _count; i++)
        {
            _right[i] = _node[i] - _left[i];
            _leftWeight += _left[i];
        }
        return new Children(_leftWeight, ImpurityOf(_left, _leftWeight), ImpurityOf(_right, _weight - _leftWeight));
    }

    /// <summary>Has a fast path for two classes and default settings, which finds the same split with few calls and divisions.</summary>
    public override bool Try(int feature, RankedColumn column, Span<int> rows, ref Split best)
    {
        if (_allRanks is null)
            return base.Try(feature, column, rows, ref best);
        Add(rows, column.Ranks);
        var ranks = rows.Length >= 2 * column.Values.Length ? _allRanks.AsSpan(0, column.Values.Length) : RanksOf(rows, column.Ranks);
        var (first, last) = (-1, -1);
        var (atRank, zeros, ones, bar) = (_atRank, 0.0, 0.0, BarOf(best.Gain));
        double allZeros = _node[0], allOnes = _node[1];
        var (gain, lower, higher) = (best.Gain, -1, -1);
        foreach (var rank in ranks)
        {
            var (moreZeros, moreOnes) = (atRank[2 * rank], atRank[2 * rank + 1]);
            if ((moreZeros | moreOnes) == 0)
                continue;
            atRank[2 * rank] = atRank[2 * rank + 1] = 0;
            var (rightZeros, rightOnes) = (allZeros - zeros, allOnes - ones);
            var (left, right) = (zeros + ones, rightZeros + rightOnes);
            if (last < 0)
            {
                first = rank;
            }
            else if (zeros * ones * right + rightZeros * rightOnes * left <= bar * left * right
                && GiniGain(left, zeros * zeros + ones * ones, right, rightZeros * rightZeros + rightOnes * rightOnes) is var exact
                && exact > gain && AreApart(column, last, rank))
            {
                (gain, lower, higher, bar) = (exact, last, rank, BarOf(exact));
            }
            (zeros, ones, last) = (zeros + moreZeros, ones + moreOnes, rank);
        }
        if (lower >= 0)
            best = Between(feature, column, lower, higher, gain);
        return AreApart(column, first, last);
    }

    [MethodImpl(MethodImplOptions.NoInlining)]
    protected override void Add(ReadOnlySpan<int> rows, int[] ranks)
    {
        var (atRank, count) = (_atRank, _count);
        var ofRows = _ofRows.AsSpan(0, rows.Length);
        var cells = _aside.AsSpan(0, rows.Length);
        for (var i = 0; i < cells.Length; i++)
            cells[i] = ranks[rows[i]] * count + ofRows[i].Class;

        // Indexes are computed before the stores, so that loads from the column never wait for a store.
        for (; cells.Length >= 4 && ofRows.Length >= 4; cells = cells[4..], ofRows = ofRows[4..])
        {
            var (a, b, c, d) = (cells[0], cells[1], cells[2], cells[3]);
            atRank[a] += ofRows[0].Weight;
            atRank[b] += ofRows[1].Weight;
            atRank[c] += ofRows[2].Weight;
            atRank[d] += ofRows[3].Weight;
        }
        for (var i = 0; i < cells.Length; i++)
            atRank[cells[i]] += ofRows[i].Weight;

        _leftWeight = _leftSquares = _rightSquares = 0;
        for (var i = 0; i < count; i++)
        {
            _left[i] = 0;
            _right[i] = _node[i];
            _rightSquares += _node[i] * _node[i];
        }
    }

    protected override void MoveLeft(int rank)
    {
        var (left, right) = (_left, _right);
        var counts = _atRank.AsSpan(rank * _count, _count);
        var (leftSquares, rightSquares, weight) = (0L, 0L, 0L);
        // Absent classes are not skipped, because with few classes that branch would be unpredictable.
        for (var i = 0; i < counts.Length && i < left.Length && i < right.Length; i++)
        {
            long moved = counts[i];
            counts[i] = 0;
            // (a + b)^2 - a^2 = b (2 a + b), and the like for the right side.
            leftSquares += moved * (2 * left[i] + moved);
            rightSquares += moved * (2 * right[i] - moved);
            left[i] += moved;
            right[i] -= moved;
            weight += moved;
        }
        _leftSquares += leftSquares;
        _rightSquares -= rightSquares;
        _leftWeight += weight;
    }

    protected override double Gain()
    {
        // Round as scikit-learn does, because rounding breaks ties between equally good splits.
        double left = _leftWeight, right = _weight - _leftWeight;
        return _criterion == ClassCriterion.Gini
            ? GiniGain(left, _leftSquares, right, _rightSquares)
            : -right * ImpurityOf(_right, _weight - _leftWeight) - left * ImpurityOf(_left, _leftWeight);
    }

    [MethodImpl(MethodImplOptions.AggressiveInlining)]
    private static double GiniGain(double left, double leftSquares, double right, double rightSquares) =>
        -right * (1 - rightSquares / (right * right)) - left * (1 - leftSquares / (left * left));

    // A gain is -2 times the sum over both sides of zeros * ones / weight. The margin far exceeds its rounding error, so no better split is
    // skipped.
    [MethodImpl(MethodImplOptions.AggressiveInlining)]
    private double BarOf(double gain) => _weight * 1e-12 - gain / 2;

    private void Count(ReadOnlySpan<int> rows, long[] counts)
    {
        Array.Clear(counts);
        var ofRows = _ofRows.AsSpan(0, rows.Length);
        var (classes, weights, all, ones) = (_classes, _weights, 0L, 0L);
        for (var i = 0; i < ofRows.Length; i++)
        {
            var (number, weight) = ofRows[i] = (classes[rows[i]], weights[rows[i]]);
            all += weight;
            ones += number * weight;
        }
        if (_count == 2)
        {
            (counts[0], counts[1]) = (all - ones, ones);
        }
        else
        {
            foreach (var (number, weight) in ofRows)
                counts[number] += weight;
        }
    }

    private double ImpurityOf(long[] counts, long weight) => ImpurityOf(_criterion, counts, weight);

    /// <summary>The impurity of a node, from its class weights and their total.</summary>
    public static double ImpurityOf<T>(ClassCriterion criterion, T[] counts, double all)
        where T : struct, INumber<T>
    {
        if (criterion == ClassCriterion.Gini)
        {
            var squares = 0.0;
            foreach (var count in counts)
                squares += double.CreateTruncating(count) * double.CreateTruncating(count);
            return 1 - squares / (all * all);
        }
        var entropy = 0.0;
        foreach (var count in counts)
        {
            if (count <= T.Zero)
                continue;
            var share = double.CreateTruncating(count) / all;
            entropy -= share * Logarithm.OfTwo(share);
        }
        return entropy;
    }
}
