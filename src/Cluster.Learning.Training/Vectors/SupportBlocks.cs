using System.Runtime.CompilerServices;
using System.Runtime.InteropServices;
using System.Runtime.Intrinsics;

namespace Cluster.Learning.Training;

/// <summary>
/// A per-process cache of each row's output after the changes so far. It may be lost at any time, and is then recomputed. It is not
/// serialized with a pass, so another process starts with an empty cache.
/// </summary>
internal sealed class SupportBlocks : IProcessLocal
{
    /// <summary>All passes that use these blocks state the same cost, so that they run on the same silos.</summary>
    public const int PassCost = 32;

    private readonly ConditionalWeakTable<FeatureBlock, SupportBlock> _blocks = [];

    public SupportBlock Of(FeatureBlock block) => _blocks.GetValue(block, key => new SupportBlock(key));
}

/// <summary>The rows of one block in all problems of a training.</summary>
internal sealed class SupportBlock(FeatureBlock block)
{
    private readonly Lock _gate = new();
    private readonly Dictionary<int, RowsOfClass> _classes = [];
    private readonly Dictionary<int, RowsOfSide[]> _problems = [];

    /// <summary>Returns the rows that most violate a problem's optimality conditions, and the rows of its last working set.</summary>
    /// <param name="number">The number of the problem.</param>
    /// <param name="problem">The problem with all changes so far.</param>
    /// <param name="conditions">The solver parameters.</param>
    public SupportCandidates Candidates(int number, SupportProblem problem, SupportConditions conditions)
    {
        lock (_gate)
        {
            var sides = Advance(number, problem, conditions.Kernel);
            var rising = new WorstRows(problem.Wanted);
            // If the problem is solved in one round, the rising list has all rows, so only the worst falling row is needed.
            var falling = new WorstRows(problem.Wanted >= problem.Rows ? 1 : problem.Wanted);
            for (var side = 0; side < sides.Length; side++)
            {
                var rows = sides[side];
                for (var i = 0; i < rows.Numbers.Length; i++)
                {
                    rising.Add(rows.Rising(i, conditions.Epsilon), rows.Numbers[i], side, i);
                    falling.Add(-rows.Falling(i, conditions.Epsilon), rows.Numbers[i], side, i);
                }
            }
            var working = problem.Working.SelectMany(
                row => sides.Select(side => (Side: side, Index: Array.BinarySearch(side.Numbers, row))));
            return new SupportCandidates(
                problem.Wanted,
                [.. rising.Take().Select(worst => new SupportCandidate(worst.Value, sides[worst.Side].Row(worst.Index)))],
                [.. falling.Take().Select(worst => new SupportCandidate(worst.Value, sides[worst.Side].Row(worst.Index)))],
                [.. working.Where(found => found.Index >= 0).Select(found => found.Side.Row(found.Index))]);
        }
    }

    /// <summary>The constraints that these rows put on the intercept of a solved problem.</summary>
    public SupportIntercepts Intercepts(int number, SupportProblem problem, SupportConditions conditions)
    {
        lock (_gate)
        {
            var (min, max) = (double.NegativeInfinity, double.PositiveInfinity);
            var free = new List<SupportIntercept>();
            foreach (var side in Advance(number, problem, conditions.Kernel))
            {
                for (var i = 0; i < side.Numbers.Length; i++)
                {
                    var (rising, falling) = (side.Rising(i, conditions.Epsilon), side.Falling(i, conditions.Epsilon));
                    min = Math.Max(min, rising);
                    max = Math.Min(max, falling);
                    if (side.IsFree(i))
                        free.Add(new SupportIntercept(side.Numbers[i], rising));
                }
            }
            return new SupportIntercepts(min, max, [.. free]);
        }
    }

    private RowsOfSide[] Advance(int number, SupportProblem problem, Kernel kernel)
    {
        // A late retry of an earlier round rebuilds the outputs from scratch.
        if (!_problems.TryGetValue(number, out var sides) || sides.Any(side => side.Changes > problem.Changes.Count))
            sides = _problems[number] = [.. problem.Sides.Select(side => new RowsOfSide(side, Rows(side.Class), block))];
        foreach (var side in sides)
        {
            while (side.Changes < problem.Changes.Count)
                side.Apply(problem.Changes[side.Changes], kernel);
        }
        return sides;
    }

    // The rows of a class are packed once for all problems of that class.
    private RowsOfClass Rows(int? number)
    {
        if (_classes.TryGetValue(number ?? -1, out var rows))
            return rows;
        return _classes[number ?? -1] = new RowsOfClass(block, number);
    }

    private sealed class RowsOfClass
    {
        private readonly FeatureBlock _block;
        private readonly double[]?[] _features;

        public RowsOfClass(FeatureBlock block, int? number)
        {
            var weighed = Enumerable.Range(0, block.Rows).Where(row => block.Weights?[row] != 0);
            Positions = [.. weighed.Where(row => number is null || block.Target[row] == number)];
            _block = block;
            _features = new double[Positions.Length][];
            Packed = new KernelRows(block.Columns.Length, Positions.Length, (row, feature) => block.Columns[feature][Positions[row]]);
        }

        public int[] Positions { get; }

        public KernelRows Packed { get; }

        /// <summary>The features of a row, cached because the same rows are requested repeatedly.</summary>
        public double[] Features(int i)
        {
            if (_features[i] is { } known)
                return known;
            var features = new double[_block.Columns.Length];
            for (var column = 0; column < features.Length; column++)
                features[column] = _block.Columns[column][Positions[i]];
            return _features[i] = features;
        }
    }

    private sealed class RowsOfSide(SupportSide side, RowsOfClass rows, FeatureBlock block)
    {
        private readonly double[] _outputs = new double[rows.Packed.Groups * KernelRows.Lanes];
        private readonly double[] _coefficients = new double[rows.Positions.Length];

        public long[] Numbers { get; } = [.. rows.Positions.Select(position => block.FirstRow + position)];

        public int Changes { get; private set; }

        public double Rising(int i, double epsilon) => SupportRow.Rising(Target(i), _outputs[i], _coefficients[i], Highest(i), epsilon);

        public double Falling(int i, double epsilon) => SupportRow.Falling(Target(i), _outputs[i], _coefficients[i], Lowest(i), epsilon);

        public bool IsFree(int i) => _coefficients[i] != 0 && _coefficients[i] > Lowest(i) && _coefficients[i] < Highest(i);

        public SupportRow Row(int i) => new(
            Numbers[i], rows.Features(i), Target(i), Lowest(i), Highest(i), _coefficients[i], _outputs[i]);

        public void Apply(SupportChange change, Kernel kernel)
        {
            var points = new KernelPoints(change.Features);
            Span<double> tile = stackalloc double[Kernel.Tile];
            for (var rowGroup = 0; rowGroup < rows.Packed.Groups; rowGroup++)
            {
                ref var outputs = ref _outputs[rowGroup * KernelRows.Lanes];
                var (first, last) = (Vector512.LoadUnsafe(ref outputs), Vector512.LoadUnsafe(ref outputs, 8));
                for (var point = 0; point < change.Steps.Length; point++)
                {
                    var place = point % KernelPoints.Lanes;
                    if (place == 0)
                        kernel.Compute(rows.Packed, rowGroup, points, point / KernelPoints.Lanes, tile);
                    ref var kernels = ref MemoryMarshal.GetReference(tile[(place * KernelRows.Lanes)..]);
                    var step = Vector512.Create(change.Steps[point]);
                    first = Vector512.FusedMultiplyAdd(step, Vector512.LoadUnsafe(ref kernels), first);
                    last = Vector512.FusedMultiplyAdd(step, Vector512.LoadUnsafe(ref kernels, 8), last);
                }
                first.StoreUnsafe(ref outputs);
                last.StoreUnsafe(ref outputs, 8);
            }

            for (var i = 0; i < change.Rows.Length; i++)
            {
                if (Array.BinarySearch(Numbers, change.Rows[i]) is var index and >= 0)
                    _coefficients[index] = change.Coefficients[i];
            }
            Changes++;
        }

        private double Lowest(int i) => side.Lowest * (block.Weights?[rows.Positions[i]] ?? 1);

        private double Highest(int i) => side.Highest * (block.Weights?[rows.Positions[i]] ?? 1);

        private double Target(int i) => side.Target ?? block.Target[rows.Positions[i]];
    }

    /// <summary>Keeps the rows with the largest values. Ties go to the smallest row numbers.</summary>
    private sealed class WorstRows(int max)
    {
        private readonly List<Found> _rows = new(2 * max);
        private Found _last = new(double.NegativeInfinity, long.MaxValue, 0, 0);

        public void Add(double value, long row, int side, int index)
        {
            var found = new Found(value, row, side, index);
            if (found.CompareTo(_last) >= 0)
                return;
            _rows.Add(found);
            // Sorting now and then costs less than keeping them in order.
            if (_rows.Count < 2 * max)
                return;
            _last = Take()[^1];
        }

        /// <summary>The rows, the largest value first.</summary>
        public List<Found> Take()
        {
            _rows.Sort();
            if (_rows.Count > max)
                _rows.RemoveRange(max, _rows.Count - max);
            return _rows;
        }
    }

    private readonly record struct Found(double Value, long Row, int Side, int Index) : IComparable<Found>
    {
        public int CompareTo(Found other) => Value > other.Value ? -1 : Value < other.Value ? 1 : Row.CompareTo(other.Row);
    }
}

/// <summary>The intercept implied by one row.</summary>
internal readonly record struct SupportIntercept(long Row, double Value);

/// <summary>The constraints that some blocks put on a function's intercept.</summary>
/// <param name="Min">The greatest lower bound over the rows.</param>
/// <param name="Max">The least upper bound over the rows.</param>
/// <param name="Free">The rows that imply an exact value, because their coefficient is not at a bound.</param>
internal sealed record SupportIntercepts(double Min, double Max, SupportIntercept[] Free)
{
    public SupportIntercepts Merge(SupportIntercepts other) =>
        new(Math.Max(Min, other.Min), Math.Min(Max, other.Max), [.. Free, .. other.Free]);
}
