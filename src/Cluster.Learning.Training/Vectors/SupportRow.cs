namespace Cluster.Learning.Training;

/// <summary>The solver parameters, which are the same for all rows.</summary>
/// <param name="Kernel">The kernel.</param>
/// <param name="Epsilon">Errors up to this size are not penalized. 0 for classification.</param>
/// <param name="Tolerance">The allowed violation of the optimality conditions.</param>
internal readonly record struct SupportConditions(Kernel Kernel, double Epsilon, double Tolerance);

/// <summary>
/// A row in one support vector problem: minimize half the function's squared norm, with bounded coefficients that sum to 0. Classification
/// uses the targets 1 and -1, with coefficients of the same sign.
/// </summary>
/// <param name="Row">Its number in the table.</param>
/// <param name="Features">Its features.</param>
/// <param name="Target">The desired output.</param>
/// <param name="Lowest">The lower bound of the coefficient, at most 0.</param>
/// <param name="Highest">The upper bound of the coefficient, at least 0.</param>
/// <param name="Coefficient">The current coefficient.</param>
/// <param name="Output">The function's current output, without its intercept.</param>
internal sealed record SupportRow(
    long Row, double[] Features, double Target, double Lowest, double Highest, double Coefficient, double Output)
{
    /// <summary>
    /// How much the objective falls when the coefficient rises a little; negative infinity where it may not rise. In an optimum no row can
    /// gain more by rising than another loses by falling.
    /// </summary>
    public static double Rising(double target, double output, double coefficient, double highest, double epsilon) =>
        coefficient >= highest ? double.NegativeInfinity : target - output - (coefficient >= 0 ? epsilon : -epsilon);

    /// <summary>How much the objective rises when the coefficient falls a little; infinity where it may not fall.</summary>
    public static double Falling(double target, double output, double coefficient, double lowest, double epsilon) =>
        coefficient <= lowest ? double.PositiveInfinity : target - output - (coefficient > 0 ? epsilon : -epsilon);
}
