namespace Cluster.Learning.Training;

/// <summary>What the solver must know of all rows alike.</summary>
/// <param name="Kernel">How alike two rows are.</param>
/// <param name="Epsilon">Errors up to this one cost nothing. 0 for classes.</param>
/// <param name="Tolerance">How far rows may violate the conditions of an optimum.</param>
internal readonly record struct SupportConditions(Kernel Kernel, double Epsilon, double Tolerance);

/// <summary>
/// A row in one problem of support vectors: minimise half the squared length of the function, with the sum of coefficients 0 and each one
/// within its bounds. A class is learned as the target 1 or -1 with coefficients on that side of 0.
/// </summary>
/// <param name="Row">Its number in the table.</param>
/// <param name="Features">Its features.</param>
/// <param name="Target">What the function should give.</param>
/// <param name="Lowest">The lower bound of the coefficient, at most 0.</param>
/// <param name="Highest">The upper bound of the coefficient, at least 0.</param>
/// <param name="Coefficient">The coefficient now.</param>
/// <param name="Output">What the function gives now, without its intercept.</param>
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
