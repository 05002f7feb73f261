namespace Cluster.Learning;

/// <summary>A step of a <see cref="Pipeline"/>: one that prepares the features, or the <see cref="Estimator"/>.</summary>
[GenerateSerializer, Immutable, Alias("Cluster.Learning.PipelineStep")]
public abstract record PipelineStep
{
    private protected PipelineStep()
    {
    }
}

/// <summary>What <see cref="SimpleImputer"/> fills missing numbers with.</summary>
public enum ImputerStrategy
{
    /// <summary>The mean of the column.</summary>
    Mean,

    /// <summary>The median of the column.</summary>
    Median,

    /// <summary>The most frequent value; of several the smallest.</summary>
    MostFrequent,
}

/// <summary>
/// Fills missing values: numbers as <see cref="Strategy"/> says, categories with the most frequent one. It leaves out a column that has no
/// value in any training row.
/// </summary>
[GenerateSerializer, Immutable, Alias("Cluster.Learning.SimpleImputer")]
public sealed record SimpleImputer : PipelineStep
{
    /// <summary>What missing numbers are filled with.</summary>
    [Id(0)]
    public ImputerStrategy Strategy { get; init; }
}

/// <summary>Subtracts the mean of each number column and divides by its standard deviation. Categories stay as they are.</summary>
[GenerateSerializer, Immutable, Alias("Cluster.Learning.StandardScaler")]
public sealed record StandardScaler : PipelineStep
{
    /// <summary>Whether to subtract the mean.</summary>
    [Id(0)]
    public bool WithMean { get; init; } = true;

    /// <summary>Whether to divide by the standard deviation.</summary>
    [Id(1)]
    public bool WithStd { get; init; } = true;
}

/// <summary>Replaces each category column by a column for each category, which is 1 or 0. They come after the number columns.</summary>
[GenerateSerializer, Immutable, Alias("Cluster.Learning.OneHotEncoder")]
public sealed record OneHotEncoder : PipelineStep
{
    /// <summary>Whether a category that was not seen in training gives zeros only. By default it is an error.</summary>
    [Id(0)]
    public bool IgnoreUnknown { get; init; }
}

/// <summary>
/// Steps that prepare the features, and last the estimator that learns from them: <c>new Pipeline(new SimpleImputer(), new StandardScaler(), new SVC())</c>.
/// Missing values are filled first, whatever the order; there can be one step of each kind.
/// </summary>
[GenerateSerializer, Immutable, Alias("Cluster.Learning.Pipeline")]
public sealed record Pipeline : Estimator
{
    /// <summary>Creates a pipeline.</summary>
    /// <exception cref="ArgumentException">The last step is no estimator, another one is, there are two of a kind, or a <see cref="ColumnTransformer"/> stands beside other preparation.</exception>
    public Pipeline(params IReadOnlyList<PipelineStep> steps)
    {
        ArgumentNullException.ThrowIfNull(steps);
        if (steps is not [.., Estimator last] || last is Pipeline || steps.Count(step => step is Estimator) > 1)
        {
            throw new ArgumentException("The last step of a pipeline, and no other, is an estimator such as LogisticRegression.", nameof(steps));
        }

        if (steps.GroupBy(step => step.GetType()).FirstOrDefault(group => group.Count() > 1) is { } twice)
        {
            throw new ArgumentException($"There are two steps of type {twice.Key.Name}; a pipeline takes one.", nameof(steps));
        }

        if (steps.Count > 2 && steps.Any(step => step is ColumnTransformer))
        {
            throw new ArgumentException("A ColumnTransformer is the only step before the estimator. Put the other steps into its entries.", nameof(steps));
        }

        Steps = [.. steps];
    }

    /// <summary>The steps in order, the estimator last.</summary>
    [Id(0)]
    public IReadOnlyList<PipelineStep> Steps { get; private init; }

    internal override bool IsClassifier => ((Estimator)Steps[^1]).IsClassifier;

    internal override Estimator WithRandomState(uint randomState) => this with { Steps = [.. Steps.SkipLast(1), ((Estimator)Steps[^1]).WithRandomState(randomState)] };
}
