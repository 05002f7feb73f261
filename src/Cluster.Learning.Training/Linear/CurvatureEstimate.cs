namespace Cluster.Learning.Training;

/// <summary>The L-BFGS estimate of the Hessian: an initial guess, corrected by recent steps.</summary>
/// <param name="Diagonal">The guess, as the inverse diagonal that all functions share. Empty if there is a factor.</param>
/// <param name="Factor">The guess, as the Cholesky factor of the true Hessian at a nearby point.</param>
/// <param name="Steps">The last steps, the oldest first.</param>
internal sealed record CurvatureEstimate(double[] Diagonal, CholeskyFactor? Factor, CurvatureEstimate.Secant[] Steps)
{
    /// <summary>The assumed second derivative of a row's loss. It is 0.25 at the start, and far less near the optimum.</summary>
    private const double OfRow = 0.05;

    /// <summary>A guess from the mean square of each scaled column.</summary>
    public static CurvatureEstimate Guess(LinearProblem problem)
    {
        var losses = OfRow * problem.Weight * (problem.Loss == ClassifierLoss.SquaredHinge ? 4 : 1);

        // With a weak penalty and more features than rows, magnifying rare features leads in directions that only the penalty corrects.
        var least = 2 * problem.Weight / problem.Rows;
        var diagonal = problem.Columns.Select(
            column => 1 / (losses * column.Square + Math.Max(least, problem.Penalty * column.Factor * column.Factor)));
        return new([.. diagonal, 1 / (losses + (problem.Loss == ClassifierLoss.SquaredHinge ? problem.Penalty : 0))], null, []);
    }

    /// <summary>The estimate for all rows, from that for one row in <paramref name="sample"/>.</summary>
    public CurvatureEstimate ForAllRows(int sample) => this with
    {
        Steps = [.. Steps.Select(old => new Secant(old.Step, Array.ConvertAll(old.Change, value => value * sample), old.Product * sample))],
    };

    /// <summary>Learns from a step and the change of the gradient along it.</summary>
    public CurvatureEstimate After(double[] step, double[] change) => Lanes.Dot(step, change) is var product and > 0
        ? this with { Steps = [.. Steps.TakeLast(Math.Clamp(200_000 / step.Length, 5, 40) - 1), new(step, change, product)] }
        : this;

    /// <summary>The step to the estimated optimum, by the two-loop recursion.</summary>
    public double[] StepFor(double[] gradient)
    {
        var (step, shares) = (new double[gradient.Length], new double[Steps.Length]);
        Lanes.AddScaled(gradient, -1, step);
        for (var i = Steps.Length - 1; i >= 0; i--)
        {
            shares[i] = Lanes.Dot(Steps[i].Step, step) / Steps[i].Product;
            Lanes.AddScaled(Steps[i].Change, -shares[i], step);
        }
        step = Divide(step);
        if (Factor is null)
            Lanes.Shift(step, 0, Steps is [.., var last] ? last.Product / Lanes.Dot(last.Change, Divide(last.Change)) : 4 * OfRow, step);
        for (var i = 0; i < Steps.Length; i++)
            Lanes.AddScaled(Steps[i].Step, shares[i] - Lanes.Dot(Steps[i].Change, step) / Steps[i].Product, step);
        return step;
    }

    /// <summary>Applies the inverse of the initial guess.</summary>
    public double[] Divide(double[] values)
    {
        if (Factor is not null)
            return Factor.Solve(values);
        var result = new double[values.Length];
        for (var start = 0; start < values.Length; start += Diagonal.Length)
            Lanes.Multiply(values.AsSpan(start), Diagonal, result.AsSpan(start, Diagonal.Length));
        return result;
    }

    /// <summary>A step, the change of the gradient along it, and the product of the two.</summary>
    internal sealed record Secant(double[] Step, double[] Change, double Product);
}
