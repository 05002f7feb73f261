namespace Cluster.Learning;

/// <summary>Selects all columns of one kind in a <see cref="ColumnTransformer"/>.</summary>
public enum Columns
{
    /// <summary>The numeric columns that no other entry names.</summary>
    Numbers,

    /// <summary>The categorical columns that no other entry names.</summary>
    Categories,
}

/// <summary>
/// Applies different preprocessing steps to different columns. As in scikit-learn, columns without an entry are dropped. An entry without
/// steps passes its columns through.
/// <code>
/// var features = new ColumnTransformer
/// {
///     ["age", "income"] = [new SimpleImputer { Strategy = ImputerStrategy.Median }, new StandardScaler()],
///     [Columns.Numbers] = [],
///     [Columns.Categories] = [new SimpleImputer(), new OneHotEncoder()],
/// };
/// </code>
/// The resulting features are the numeric columns in entry order, followed by the categorical columns and the terms of texts.
/// </summary>
[GenerateSerializer, Immutable, Alias("Cluster.Learning.ColumnTransformer")]
public sealed record ColumnTransformer : PipelineStep
{
    [Id(0)]
    internal ColumnSteps[] Entries { get; init; } = [];

    /// <summary>Gets the steps for all columns of one kind.</summary>
    /// <exception cref="ArgumentException">
    /// The kind already has an entry, or a step is not a preprocessing step or appears twice.
    /// </exception>
    public IReadOnlyList<PipelineStep> this[Columns kind]
    {
        get => Array.Find(Entries, entry => entry.Kind == kind)?.Steps ?? throw new KeyNotFoundException($"There is no entry for {kind}.");
        init => Entries = With(new ColumnSteps(kind, [], [.. value]));
    }

    /// <summary>Gets the steps for the named columns.</summary>
    /// <exception cref="ArgumentException">A step is not a preprocessing step or appears twice.</exception>
    public IReadOnlyList<PipelineStep> this[params string[] names]
    {
        get =>
            Array.Find(Entries, entry => names.All(entry.Names.Contains))?.Steps
                ?? throw new KeyNotFoundException($"There is no entry for {string.Join(", ", names)}.");
        init => Entries = With(new ColumnSteps(null, [.. names], [.. value]));
    }

    private ColumnSteps[] With(ColumnSteps added)
    {
        if (added.Steps.Length > 1 && added.Steps.Any(step => step is TfidfVectorizer))
            throw new ArgumentException("A TfidfVectorizer is the only step of its entry. It treats a missing value as an empty text.");

        if (added.Steps.Any(step => step is UnsupervisedEstimator))
            throw new ArgumentException("PCA and KMeans take all features. Put them into the pipeline, after the ColumnTransformer.");

        if (added.Steps.Any(step => step is Estimator or ColumnTransformer)
            || added.Steps.DistinctBy(step => step.GetType()).Count() < added.Steps.Length)
        {
            throw new ArgumentException("An entry takes preprocessing steps such as SimpleImputer, each at most once.");
        }

        if (added.Kind is { } kind && Entries.Any(entry => entry.Kind == kind))
            throw new ArgumentException($"Columns.{kind} has two entries. Put their steps into one.");

        ColumnSteps[] all = [.. Entries, added];
        return all.SelectMany(entry => entry.Steps).OfType<OneHotEncoder>().Distinct().Count() <= 1
            ? all
            : throw new ArgumentException("The OneHotEncoders of a ColumnTransformer differ. Give them the same IgnoreUnknown.");
    }
}

/// <summary>An entry of a <see cref="ColumnTransformer"/>: the columns of a kind, or those with some names, and their steps.</summary>
[GenerateSerializer, Immutable, Alias("Cluster.Learning.ColumnSteps")]
internal sealed record ColumnSteps(
    [property: Id(0)] Columns? Kind, [property: Id(1)] string[] Names, [property: Id(2)] PipelineStep[] Steps);
