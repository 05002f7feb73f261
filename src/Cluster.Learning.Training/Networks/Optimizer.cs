namespace Cluster.Learning.Training;

/// <summary>
/// A PyTorch-compatible optimizer with its state. It is immutable, because the previous state may still be in transit to another silo.
/// </summary>
internal abstract record Optimizer(double LearningRate, double WeightDecay)
{
    /// <summary>Takes a step against the gradient of the mean loss.</summary>
    public abstract (float[] Weights, Optimizer Next) Step(float[] weights, Gradient gradient);

    protected double Slope(float[] weights, Gradient gradient, int i) =>
        (double)gradient.Values[i] / gradient.Rows + WeightDecay * weights[i];
}

/// <summary>Stochastic gradient descent with momentum.</summary>
internal sealed record Sgd(double LearningRate, double WeightDecay, double Momentum, float[] Velocity)
    : Optimizer(LearningRate, WeightDecay)
{
    public override (float[] Weights, Optimizer Next) Step(float[] weights, Gradient gradient)
    {
        var (next, velocity) = (new float[weights.Length], new float[weights.Length]);
        for (var i = 0; i < next.Length; i++)
        {
            velocity[i] = (float)(Momentum * Velocity[i] + Slope(weights, gradient, i));
            next[i] = (float)(weights[i] - LearningRate * velocity[i]);
        }
        return (next, this with { Velocity = velocity });
    }
}

/// <summary>Kingma and Ba's Adam, with running <paramref name="Means"/> of gradients and of their <paramref name="Squares"/>.</summary>
internal sealed record Adam(double LearningRate, double WeightDecay, float[] Means, float[] Squares) : Optimizer(LearningRate, WeightDecay)
{
    private const double Beta1 = 0.9;
    private const double Beta2 = 0.999;
    private const double Epsilon = 1e-8;

    // The betas to the power of the number of steps. Math.Pow may differ between machines.
    private double Power1 { get; init; } = Beta1;

    private double Power2 { get; init; } = Beta2;

    public override (float[] Weights, Optimizer Next) Step(float[] weights, Gradient gradient)
    {
        var (next, means, squares) = (new float[weights.Length], new float[weights.Length], new float[weights.Length]);
        var (rate, correction) = (LearningRate / (1 - Power1), 1 / (1 - Power2));
        for (var i = 0; i < next.Length; i++)
        {
            var slope = Slope(weights, gradient, i);
            means[i] = (float)(Beta1 * Means[i] + (1 - Beta1) * slope);
            squares[i] = (float)(Beta2 * Squares[i] + (1 - Beta2) * slope * slope);
            next[i] = (float)(weights[i] - rate * means[i] / (Math.Sqrt(squares[i] * correction) + Epsilon));
        }
        return (next, this with { Means = means, Squares = squares, Power1 = Power1 * Beta1, Power2 = Power2 * Beta2 });
    }
}
