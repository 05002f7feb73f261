namespace Cluster.Learning;

/// <summary>A step of a <see cref="Pipeline"/>: a preprocessing step or the <see cref="Estimator"/>.</summary>
[GenerateSerializer, Immutable, Alias("Cluster.Learning.PipelineStep")]
public abstract record PipelineStep
{
    private protected PipelineStep()
    {
    }
}

/// <summary>Specifies the value with which <see cref="SimpleImputer"/> fills missing numbers.</summary>
public enum ImputerStrategy
{
    /// <summary>The mean of the column.</summary>
    Mean,

    /// <summary>The median of the column.</summary>
    Median,

    /// <summary>The most frequent value of the column, also for categories. In a tie, the smallest value wins.</summary>
    MostFrequent,
}

/// <summary>
/// Fills missing numbers according to <see cref="Strategy"/>. A missing category becomes the most frequent one only with
/// <see cref="ImputerStrategy.MostFrequent"/>, or if every training row had a value. Drops a column without a value in any training row.
/// </summary>
[GenerateSerializer, Immutable, Alias("Cluster.Learning.SimpleImputer")]
public sealed record SimpleImputer : PipelineStep
{
    /// <summary>Gets the strategy for filling missing numbers.</summary>
    [Id(0)]
    public ImputerStrategy Strategy { get; init; }
}

/// <summary>Subtracts the mean from each numeric column and divides by its standard deviation. Categorical columns are unchanged.</summary>
[GenerateSerializer, Immutable, Alias("Cluster.Learning.StandardScaler")]
public sealed record StandardScaler : PipelineStep
{
    /// <summary>Gets whether to subtract the mean.</summary>
    [Id(0)]
    public bool WithMean { get; init; } = true;

    /// <summary>Gets whether to divide by the standard deviation.</summary>
    [Id(1)]
    public bool WithStd { get; init; } = true;
}

/// <summary>
/// Replaces each categorical column with one 0-or-1 column per category, and one for missing values if training rows have them. The new
/// columns follow the numeric columns.
/// </summary>
[GenerateSerializer, Immutable, Alias("Cluster.Learning.OneHotEncoder")]
public sealed record OneHotEncoder : PipelineStep
{
    /// <summary>Gets whether a category that was not seen in training is encoded as all zeros. By default, it is an error.</summary>
    [Id(0)]
    public bool IgnoreUnknown { get; init; }
}

/// <summary>
/// A sequence of preprocessing steps followed by an estimator: <c>new Pipeline(new SimpleImputer(), new StandardScaler(), new SVC())</c>.
/// Missing values are filled first, regardless of the order of the steps. A pipeline can have one step of each type.
/// <see cref="PCA"/> and <see cref="KMeans"/> can appear between the preprocessing steps and the estimator, and run in the given order.
/// </summary>
[GenerateSerializer, Immutable, Alias("Cluster.Learning.Pipeline")]
public sealed record Pipeline : Estimator
{
    /// <summary>Creates a pipeline.</summary>
    /// <exception cref="ArgumentException">
    /// The last step is not an estimator, an earlier step needs a target or is out of order, two steps have the same type, or a
    /// <see cref="ColumnTransformer"/> is combined with other preprocessing steps.
    /// </exception>
    public Pipeline(params IReadOnlyList<PipelineStep> steps)
    {
        ArgumentNullException.ThrowIfNull(steps);
        if (steps is not [.., Estimator last] || last is Pipeline || steps.SkipLast(1).Any(IsSupervised))
        {
            throw new ArgumentException(
                "The last step of a pipeline, and no other, is an estimator such as LogisticRegression.", nameof(steps));
        }

        if (steps.GroupBy(step => step.GetType()).FirstOrDefault(group => group.Count() > 1) is { } twice)
            throw new ArgumentException($"There are two steps of type {twice.Key.Name}; a pipeline takes one.", nameof(steps));

        if (steps.SkipWhile(step => step is not Estimator).FirstOrDefault(step => step is not Estimator) is { } late)
            throw new ArgumentException($"{late.GetType().Name} works on columns. Put it before PCA and KMeans.", nameof(steps));

        if (steps.Count(step => step is not Estimator) > 1 && steps.Any(step => step is ColumnTransformer))
        {
            throw new ArgumentException(
                "A ColumnTransformer is the only step before the estimator. Put the other steps into its entries.", nameof(steps));
        }

        Steps = [.. steps];

        static bool IsSupervised(PipelineStep step) => step is Estimator and not UnsupervisedEstimator;
    }

    /// <summary>Gets the steps in order. The last one is the estimator.</summary>
    [Id(0)]
    public IReadOnlyList<PipelineStep> Steps { get; private init; }

    internal override bool IsClassifier => ((Estimator)Steps[^1]).IsClassifier;

    internal override Estimator WithRandomState(uint randomState) =>
        this with { Steps = [.. Steps.Select(step => (step as Estimator)?.WithRandomState(randomState) ?? step)] };
}
