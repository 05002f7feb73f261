namespace Cluster.Learning.Training;

/// <summary>The settings of gradient boosting, with scikit-learn's names and defaults.</summary>
internal sealed record BoostingSettings(bool IsClassifier)
{
    public double LearningRate { get; init; } = 0.1;

    public int MaxIter { get; init; } = 100;

    public int? MaxLeafNodes { get; init; } = 31;

    public int? MaxDepth { get; init; }

    public int MinSamplesLeaf { get; init; } = 20;

    public double L2Regularization { get; init; }

    public int MaxBins { get; init; } = FeatureBins.Missing;

    public bool? EarlyStopping { get; init; }

    public double ValidationFraction { get; init; } = 0.1;

    public int NIterNoChange { get; init; } = 10;

    public double Tol { get; init; } = 1e-7;

    public uint RandomState { get; init; }

    /// <exception cref="ArgumentException">A setting is out of its range.</exception>
    public void Check()
    {
        Require(LearningRate is > 0 and <= double.MaxValue, nameof(LearningRate), LearningRate, "a positive number");
        Require(MaxIter >= 1, nameof(MaxIter), MaxIter, "at least 1");
        Require(MaxLeafNodes is null or >= 2, nameof(MaxLeafNodes), MaxLeafNodes, "at least 2");
        Require(MaxDepth is null or >= 1, nameof(MaxDepth), MaxDepth, "at least 1");
        Require(MinSamplesLeaf >= 1, nameof(MinSamplesLeaf), MinSamplesLeaf, "at least 1");
        Require(L2Regularization is >= 0 and <= double.MaxValue, nameof(L2Regularization), L2Regularization, "0 or a positive number");
        Require(MaxBins is >= 2 and <= FeatureBins.Missing, nameof(MaxBins), MaxBins, "from 2 to 255");
        Require(ValidationFraction is > 0 and < 1, nameof(ValidationFraction), ValidationFraction, "between 0 and 1");
        Require(NIterNoChange >= 1, nameof(NIterNoChange), NIterNoChange, "at least 1");
        Require(Tol is >= 0 and <= double.MaxValue, nameof(Tol), Tol, "0 or a positive number");
    }

    private static void Require(bool isValid, string name, double? value, string range)
    {
        if (!isValid)
            throw new ArgumentException(FormattableString.Invariant($"{name} is {value}; it must be {range}."));
    }
}
