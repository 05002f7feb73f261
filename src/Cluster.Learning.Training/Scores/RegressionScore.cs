namespace Cluster.Learning.Training;

/// <summary>Regression error metrics. Sums are exact, so merged parts give bit-identical scores to the whole table.</summary>
internal sealed class RegressionScore
{
    private readonly ExactTotal _truths = new();
    private readonly ExactTotal _squaredTruths = new();
    private readonly ExactTotal _errors = new();
    private readonly ExactTotal _squaredErrors = new();
    private long _rows;

    /// <summary>How many rows were predicted.</summary>
    public long Rows => _rows;

    public double MeanSquaredError => _squaredErrors.Mean(_rows);

    public double MeanAbsoluteError => _errors.Mean(_rows);

    /// <summary>
    /// The share of the target's variance that the predictions explain: 1 at best, 0 for predicting the mean. If the target does not vary,
    /// 1 without errors and else 0.
    /// </summary>
    public double R2
    {
        get
        {
            // Squares of sums are in units of 2^-2148, sums of squares of 2^-1074.
            var sum = _truths.ToBigInteger();
            var variation = (_rows * _squaredTruths.ToBigInteger() << 1074) - sum * sum;
            var errors = _rows * _squaredErrors.ToBigInteger() << 1074;
            if (variation.Sign <= 0)
                return errors.IsZero ? 1 : 0;
            var unit = (int)Math.Max(variation.GetBitLength(), errors.GetBitLength());
            return 1 - (DoubleDouble.From(errors, -unit) / DoubleDouble.From(variation, -unit)).High;
        }
    }

    /// <summary>Adds the predictions of some rows.</summary>
    public RegressionScore Add(ReadOnlySpan<double> truth, ReadOnlySpan<double> predicted)
    {
        if (truth.Length != predicted.Length)
            throw new ArgumentException($"There are {truth.Length} rows but {predicted.Length} predictions.", nameof(predicted));
        for (var row = 0; row < truth.Length; row++)
        {
            var error = truth[row] - predicted[row];
            _truths.Add(truth[row]);
            _squaredTruths.AddProduct(truth[row], truth[row]);
            _errors.Add(Math.Abs(error));
            _squaredErrors.AddProduct(error, error);
        }
        _rows += truth.Length;
        return this;
    }

    /// <summary>Adds the rows of another score.</summary>
    public RegressionScore Add(RegressionScore other)
    {
        _truths.Add(other._truths);
        _squaredTruths.Add(other._squaredTruths);
        _errors.Add(other._errors);
        _squaredErrors.Add(other._squaredErrors);
        _rows += other._rows;
        return this;
    }
}
