using System.Buffers;
using System.Runtime.InteropServices;
using System.Runtime.Intrinsics;

namespace Cluster.Learning.Training;

/// <summary>Solves the support vector problem for a few rows, with all other coefficients fixed.</summary>
/// <remarks>
/// Each step raises the coefficient that gains most from rising, and lowers its best partner by the same amount. The steps and tie-breaking
/// are LIBSVM's, so small problems end with nearly the same coefficients as in scikit-learn.
/// </remarks>
internal sealed class WorkingSet : IDisposable
{
    // Bounds the rare working set that does not converge because other rows may have to change first.
    private const int MaxSteps = 1 << 17;

    // The curvature assumed for two identical rows, as in LIBSVM.
    private const double SmallestCurvature = 1e-12;

    private static readonly Vector512<long> FirstPlaces = Vector512.Create(0L, 1, 2, 3, 4, 5, 6, 7);

    private readonly IReadOnlyList<SupportRow> _rows;
    private readonly SupportConditions _conditions;
    private readonly KernelRows _packed;
    private readonly KernelPoints _points;
    private readonly int _stride;
    private readonly double[] _kernels;
    private readonly bool[] _isComputed;
    private readonly double[] _own;
    private readonly double[] _coefficients;

    // Each row's residual, and the offsets added to it for a rise or a fall. An offset is infinite if a bound forbids that change.
    private readonly double[] _missing;
    private readonly double[] _rise;
    private readonly double[] _fall;

    private WorkingSet(IReadOnlyList<SupportRow> rows, SupportConditions conditions)
    {
        (_rows, _conditions) = (rows, conditions);
        _points = new KernelPoints([.. rows.Select(row => row.Features)]);
        _packed = new KernelRows(rows[0].Features.Length, rows.Count, (row, feature) => rows[row].Features[feature]);
        _stride = _packed.Groups * KernelRows.Lanes;
        _kernels = ArrayPool<double>.Shared.Rent(_points.Groups * KernelPoints.Lanes * _stride);
        _isComputed = new bool[_points.Groups];
        _own = new double[_stride];
        _coefficients = [.. rows.Select(row => row.Coefficient)];
        _missing = new double[_stride];
        _rise = new double[_stride];
        _fall = new double[_stride];
        Array.Fill(_rise, double.NegativeInfinity);
        Array.Fill(_fall, double.PositiveInfinity);
        for (var i = 0; i < rows.Count; i++)
        {
            _own[i] = conditions.Kernel.OfOne(_packed.Squares[i]);
            _missing[i] = rows[i].Target - rows[i].Output;
            SetBounds(i);
        }
    }

    /// <summary>Changes coefficients until no pair of these rows violates the conditions by more than the tolerance.</summary>
    /// <param name="rows">The rows.</param>
    /// <param name="conditions">The solver parameters.</param>
    /// <param name="tolerance">The violation at which to stop.</param>
    /// <param name="isSettled">Whether the solver converged within its step limit.</param>
    /// <returns>The new coefficients.</returns>
    public static double[] Solve(IReadOnlyList<SupportRow> rows, SupportConditions conditions, double tolerance, out bool isSettled)
    {
        using var working = new WorkingSet(rows, conditions);
        isSettled = working.TrySolve(tolerance);
        return working._coefficients;
    }

    public void Dispose() => ArrayPool<double>.Shared.Return(_kernels);

    private bool TrySolve(double tolerance)
    {
        for (var step = 0; step < MaxSteps; step++)
        {
            var up = FindRising(out var highest);
            var upKernels = Kernels(up);
            var down = FindFalling(highest, _own[up], upKernels, out var lowest);
            if (down < 0 || highest - lowest < tolerance)
                return true;

            var curvature = Math.Max(_own[up] + _own[down] - 2 * upKernels[down], SmallestCurvature);
            var change = (highest - _missing[down] - _fall[down]) / curvature;
            // A coefficient stops at 0, too, where the cost of errors has a kink.
            var upEnd = _coefficients[up] < 0 ? 0 : _rows[up].Highest;
            var downEnd = _coefficients[down] > 0 ? 0 : _rows[down].Lowest;
            var (upRoom, downRoom) = (upEnd - _coefficients[up], _coefficients[down] - downEnd);
            change = Math.Min(change, Math.Min(upRoom, downRoom));
            _coefficients[up] = change == upRoom ? upEnd : _coefficients[up] + change;
            _coefficients[down] = change == downRoom ? downEnd : _coefficients[down] - change;
            SetBounds(up);
            SetBounds(down);
            Move(change, upKernels, Kernels(down));
        }
        return false;
    }

    private void SetBounds(int i)
    {
        var (row, coefficient) = (_rows[i], _coefficients[i]);
        _rise[i] = SupportRow.Rising(0, 0, coefficient, row.Highest, _conditions.Epsilon);
        _fall[i] = SupportRow.Falling(0, 0, coefficient, row.Lowest, _conditions.Epsilon);
    }

    // Finds the row that gains most when its coefficient rises. Ties go to the last row.
    private int FindRising(out double highest)
    {
        ref var missing = ref _missing[0];
        ref var rise = ref _rise[0];
        var best = Vector512.Create(double.NegativeInfinity);
        var places = Vector512<long>.Zero;
        var place = FirstPlaces;
        for (nuint i = 0; i < (nuint)_stride; i += 8)
        {
            var gain = Vector512.LoadUnsafe(ref missing, i) + Vector512.LoadUnsafe(ref rise, i);
            var isBetter = Vector512.GreaterThanOrEqual(gain, best);
            best = Vector512.ConditionalSelect(isBetter, gain, best);
            places = Vector512.ConditionalSelect(isBetter.AsInt64(), place, places);
            place += Vector512.Create(8L);
        }
        return Last(best, places, out highest);
    }

    // Finds the best row to lower together with the rising row, or -1 if none gains. Ties go to the last row.
    private int FindFalling(double highest, double own, ReadOnlySpan<double> kernels, out double lowest)
    {
        ref var missing = ref _missing[0];
        ref var fall = ref _fall[0];
        ref var others = ref _own[0];
        ref var kernel = ref MemoryMarshal.GetReference(kernels);
        // Gains are quotients. Compare them by cross-multiplying, because a division would cost as much as the rest of the loop.
        var (square, divisor) = (Vector512<double>.Zero, Vector512<double>.One);
        var least = Vector512.Create(double.PositiveInfinity);
        var places = Vector512.Create(-1L);
        var place = FirstPlaces;
        for (nuint i = 0; i < (nuint)_stride; i += 8)
        {
            var loss = Vector512.LoadUnsafe(ref missing, i) + Vector512.LoadUnsafe(ref fall, i);
            least = Vector512.MinNative(least, loss);
            var difference = Vector512.MaxNative(Vector512.Create(highest) - loss, Vector512<double>.Zero);
            var both = Vector512.LoadUnsafe(ref kernel, i);
            var curvature = Vector512.MaxNative(
                Vector512.Create(own) + Vector512.LoadUnsafe(ref others, i) - both - both, Vector512.Create(SmallestCurvature));
            var squared = difference * difference;
            var isBetter = Vector512.GreaterThan(difference, Vector512<double>.Zero) & Vector512.GreaterThanOrEqual(
                squared * divisor, square * curvature);
            square = Vector512.ConditionalSelect(isBetter, squared, square);
            divisor = Vector512.ConditionalSelect(isBetter, curvature, divisor);
            places = Vector512.ConditionalSelect(isBetter.AsInt64(), place, places);
            place += Vector512.Create(8L);
        }
        Span<double> lanes = stackalloc double[8];
        least.CopyTo(lanes);
        lowest = lanes[0];
        foreach (var value in lanes)
            lowest = Math.Min(lowest, value);
        return Last(square / divisor, places, out _);
    }

    private static int Last(Vector512<double> best, Vector512<long> bestPlaces, out double largest)
    {
        Span<double> values = stackalloc double[8];
        Span<long> places = stackalloc long[8];
        best.CopyTo(values);
        bestPlaces.CopyTo(places);
        var last = 0;
        for (var lane = 1; lane < 8; lane++)
        {
            if (values[lane] > values[last] || (values[lane] == values[last] && places[lane] > places[last]))
                last = lane;
        }
        largest = values[last];
        return (int)places[last];
    }

    private void Move(double change, ReadOnlySpan<double> up, ReadOnlySpan<double> down)
    {
        ref var missing = ref _missing[0];
        ref var first = ref MemoryMarshal.GetReference(up);
        ref var second = ref MemoryMarshal.GetReference(down);
        var factor = Vector512.Create(change);
        for (nuint i = 0; i < (nuint)_stride; i += 8)
        {
            var difference = Vector512.LoadUnsafe(ref first, i) - Vector512.LoadUnsafe(ref second, i);
            (Vector512.LoadUnsafe(ref missing, i) - factor * difference).StoreUnsafe(ref missing, i);
        }
    }

    // Many rows are never moved, so kernels are computed when they are needed, four rows at a time.
    private ReadOnlySpan<double> Kernels(int row)
    {
        var group = row / KernelPoints.Lanes;
        if (!_isComputed[group])
        {
            _isComputed[group] = true;
            Span<double> tile = stackalloc double[Kernel.Tile];
            for (var rows = 0; rows < _packed.Groups; rows++)
            {
                _conditions.Kernel.Compute(_packed, rows, _points, group, tile);
                for (var point = 0; point < KernelPoints.Lanes; point++)
                {
                    var target = _kernels.AsSpan(
                        (group * KernelPoints.Lanes + point) * _stride + rows * KernelRows.Lanes, KernelRows.Lanes);
                    tile.Slice(point * KernelRows.Lanes, KernelRows.Lanes).CopyTo(target);
                }
            }
        }
        return _kernels.AsSpan(row * _stride, _stride);
    }
}
