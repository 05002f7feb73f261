using Cluster.Learning.Running;
using Cluster.Learning.Training;

namespace Cluster.Learning.Serving;

/// <summary>The metadata in a model's file.</summary>
internal sealed record ModelDocument
{
    public const int NewestFormat = 3;

    public required int Format { get; init; }

    /// <summary>The type of the predictor.</summary>
    public required string Kind { get; init; }

    public required ModelReport Report { get; init; }

    public required FeatureNames Columns { get; init; }

    public DateFeature[]? Dates { get; init; }

    public double[]? NumberFill { get; init; }

    public double[]? Means { get; init; }

    public double[]? Deviations { get; init; }

    public double[]? CategoryFill { get; init; }

    public double[][]? Encoded { get; init; }

    public bool IgnoreUnknown { get; init; }

    public bool? IsOrdinal { get; init; }

    /// <summary>The classes and the baseline of boosted trees.</summary>
    public BoostingLoss? Boosting { get; init; }

    public Vocabulary[]? Vocabularies { get; init; }

    public bool? IsSparse { get; init; }

    /// <summary>The types of the steps that replace the features, in order. Their parameters are in the report.</summary>
    public string[]? Reducers { get; init; }

    /// <summary>The loss function of a linear classifier.</summary>
    public ClassifierLoss Loss { get; init; }

    /// <summary>The classes of a linear classifier that had rows.</summary>
    public int[]? Present { get; init; }

    /// <summary>The number of classes in a tree classifier.</summary>
    public int Outputs { get; init; }

    /// <summary>The kernel of support vectors.</summary>
    public Kernel Kernel { get; init; }

    /// <summary>How many rows each class of a support vector classifier had.</summary>
    public long[]? Rows { get; init; }

    /// <summary>The training-order index of each support vector in the file.</summary>
    public int[]? Order { get; init; }

    public NetworkShape? Network { get; init; }

    /// <summary>The names and sizes of a network's tensors.</summary>
    public string? Layout { get; init; }

    /// <summary>How many of a network's numbers are weights. Its buffers follow them.</summary>
    public int Weights { get; init; }

    public ModelDocument With(Preparation features) => this with
    {
        Dates = features.Dates.Length > 0 ? features.Dates : null,
        NumberFill = features.NumberFill?.Values,
        Vocabularies = features.Texts?.Vocabularies,
        IsSparse = features.Texts?.IsSparse,
        Reducers = features.Reducers.Length == 0 ? null : [.. features.Reducers.Select(step => step.GetType().Name)],
        Means = features.Scaler?.Means,
        Deviations = features.Scaler?.Deviations,
        CategoryFill = features.CategoryFill?.Values,
        Encoded = features.Encoder?.Categories,
        IsOrdinal = features.Encoder is { IsOrdinal: true } ? true : null,
        IgnoreUnknown = features.Encoder?.IgnoreUnknown ?? false,
    };

    /// <summary>How features are made of a table that has the model's columns in order.</summary>
    public Preparation Preparation() => new(
        [.. Enumerable.Range(0, Columns.Numbers.Length), .. (Dates ?? []).Select(date => Array.IndexOf(Columns.Numbers, date.Column))],
        [.. Enumerable.Range(Columns.Numbers.Length, Columns.Categories.Length).Select(index => new CategoryColumn(index))])
    {
        Dates = Dates ?? [],
        NumberFill = NumberFill is null ? null : new FittedImputer(NumberFill),
        Texts = Vocabularies is null ? null : new TextFeatures(
            [.. Enumerable.Range(Columns.Numbers.Length + Columns.Categories.Length, Vocabularies.Length)], Vocabularies, IsSparse == true),
        Reducers = Array.ConvertAll(Reducers ?? [], kind => ReducerFitting.Read(kind, Report)),
        Scaler = Means is null ? null : new FittedScaler(Means, Deviations!),
        CategoryFill = CategoryFill is null ? null : new FittedImputer(CategoryFill),
        Encoder = Encoded is null ? null : new FittedEncoder(Encoded, IgnoreUnknown, IsOrdinal == true),
    };
}
