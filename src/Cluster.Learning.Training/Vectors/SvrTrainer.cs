namespace Cluster.Learning.Training;

/// <summary>Support vector regression, like scikit-learn's <c>SVR</c>.</summary>
internal sealed record SvrTrainer : SupportVectorTraining<SupportVectorRegressor>
{
    /// <summary>Errors up to this size are not penalized.</summary>
    public double Epsilon { get; init; } = 0.1;

    protected override double FreeError => Epsilon;

    protected override int CountClasses(ColumnRange target) => 0;

    protected override SupportProblem[] Problems(long[] rows) => [new SupportProblem([new SupportSide(null, null, -C, C)], rows[0])];

    protected override SupportVectorRegressor Complete(SupportFunctions functions, long[] rows) => new(functions);
}

/// <summary>A function that predicts numbers.</summary>
internal sealed record SupportVectorRegressor(SupportFunctions Functions)
{
    /// <summary>The predicted number of each row.</summary>
    public double[] Predict(FeatureBlock block) => Functions.Compute(block)[0];
}
