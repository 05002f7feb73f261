using System.Numerics;
using System.Runtime.CompilerServices;
using System.Runtime.InteropServices;

namespace Cluster.Learning.Training;

/// <summary>
/// The binned rows that one thread works on, with their scores. Its state follows from the table and the trees, so any silo can rebuild it.
/// </summary>
internal sealed class BoostingShard
{
    private const int LossBatchSize = 2048;

    private readonly Lock _gate = new();
    private readonly BoostingLoss _loss;
    private readonly double[] _target;
    private readonly double[]? _weights;
    private readonly double[][] _scores;
    private readonly RowGradient[][] _gradients;
    private readonly RowPartition _training;
    private readonly RowPartition _validation;
    private readonly HistogramBuilder _histograms;
    private int _finished;
    private int _derived = -1;

    /// <summary>Bins blocks with a total of <paramref name="rows"/> rows. Does not retain the blocks.</summary>
    public BoostingShard(BoostingPlan plan, int rows, IEnumerable<FeatureBlock> blocks)
    {
        (_loss, _target, _scores) = (plan.Loss, new double[rows], plan.Loss.Start(rows));
        _gradients = Array.ConvertAll(_scores, _ => new RowGradient[rows]);
        var columns = Array.ConvertAll(plan.Features, _ => new byte[rows]);
        var (training, validation, start) = (new List<int>(rows), new List<int>(), 0);
        foreach (var block in blocks)
        {
            foreach (var (feature, bins) in plan.Features.Index())
                bins.Map(block.Columns[bins.Column], columns[feature].AsSpan(start));
            block.Weights?.CopyTo(_weights ??= new double[rows], start);
            var next = Array.BinarySearch(plan.Validation, (int)block.FirstRow);
            next = next < 0 ? ~next : next;
            for (var row = 0; row < block.Rows; row++, start++)
            {
                _target[start] = _loss.Classes.Length == 0 ? block.Target[row] : _loss.Classes.IndexOf((int)block.Target[row]);
                var isHeldOut = next < plan.Validation.Length && plan.Validation[next] == block.FirstRow + row;
                (isHeldOut ? validation : training).Add(start);
                next += isHeldOut ? 1 : 0;
            }
        }
        (_training, _validation) = (new RowPartition([.. training], columns), new RowPartition([.. validation], columns));
        _histograms = new HistogramBuilder(plan.Features, columns);
    }

    /// <summary>The memory per row: two copies of its bins, its scores and their derivatives, its target, weight and indexes.</summary>
    public static long BytesPerRow(int features, int scores) =>
        features + ((features + HistogramBuilder.PanelWidth - 1) & -HistogramBuilder.PanelWidth) + 16L * scores + 28;

    public ShardAnswer Answer(ShardOrder order, CancellationToken cancellationToken)
    {
        cancellationToken.ThrowIfCancellationRequested();

        // A request that the driver has abandoned may still run, even after its successor.
        lock (_gate)
        {
            if (_finished < order.Finished - order.Recent.Length || _finished > order.Finished)
                return new ShardBehind();

            // All trees of an iteration use the derivatives from its start.
            var score = order.Finished % _scores.Length;
            if (_derived != order.Finished - score)
            {
                CatchUp(order, order.Finished - score, cancellationToken);
                _loss.Derive(_scores, _target, _weights, _gradients);
                _derived = _finished;
            }
            CatchUp(order, order.Finished, cancellationToken);
            if (order.Wanted is not var (tree, nodes, units))
                return Summarize(order.ScoresTraining ? _training : _validation);
            var rows = _training.Divide(tree);
            return new ShardHistograms(Array.ConvertAll(nodes, node => _histograms.Build(rows[node].Span, _gradients[score], units)));
        }
    }

    // Magnitudes compare as their bits do, and NaN is the largest.
    [MethodImpl(MethodImplOptions.AggressiveOptimization)]
    private static RowGradient Largest(RowGradient[] gradients)
    {
        var lanes = Vector<int>.Zero;
        foreach (var bits in MemoryMarshal.Cast<RowGradient, Vector<int>>(gradients.AsSpan()))
            lanes = Vector.Max(lanes, bits & Vector.Create(int.MaxValue));
        RowGradient[] rest = [.. MemoryMarshal.Cast<Vector<int>, RowGradient>([lanes]), .. gradients.TakeLast(Vector<long>.Count)];
        return Array.TrueForAll(rest, row => float.IsFinite(row.Gradient) && float.IsFinite(row.Hessian))
            ? new RowGradient(rest.Max(row => Math.Abs(row.Gradient)), rest.Max(row => row.Hessian))
            : throw new ArithmeticException(
                "The weighted errors exceed 3e38, the limit of gradient boosting. Lower LearningRate, or scale the target or the weights.");
    }

    private void CatchUp(ShardOrder order, int trees, CancellationToken cancellationToken)
    {
        for (; _finished < trees; _finished++)
        {
            cancellationToken.ThrowIfCancellationRequested();
            var (tree, scores) = (order.Recent[^(order.Finished - _finished)], _scores[_finished % _scores.Length]);
            _training.Finish(tree, scores);
            _validation.Finish(tree, scores);
        }
    }

    private ShardSummary Summarize(RowPartition scored)
    {
        var summary = new ShardSummary(Array.ConvertAll(_gradients, Largest), new ExactTotal(), new ExactTotal());
        foreach (var rows in scored.Rows.Chunk(LossBatchSize))
        {
            var losses = _loss.Of(Array.ConvertAll(_scores, Take), Take(_target));
            for (var i = 0; i < rows.Length; i++)
            {
                var weight = _weights?[rows[i]] ?? 1;
                summary.Loss.Add(weight * losses[i]);
                summary.Weight.Add(weight);
            }

            double[] Take(double[] column) => Array.ConvertAll(rows, row => column[row]);
        }
        return summary;
    }
}
