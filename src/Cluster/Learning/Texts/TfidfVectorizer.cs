namespace Cluster.Learning;

/// <summary>Specifies how <see cref="TfidfVectorizer"/> normalizes the features of a text.</summary>
public enum TfidfNorm
{
    /// <summary>The squares sum to 1.</summary>
    L2,

    /// <summary>The values sum to 1.</summary>
    L1,

    /// <summary>The values are not normalized.</summary>
    None,
}

/// <summary>Specifies what the terms of a <see cref="TfidfVectorizer"/> consist of.</summary>
public enum TextAnalyzer
{
    /// <summary>Words.</summary>
    Word,

    /// <summary>Characters, including spaces and punctuation. Use them for scripts such as Chinese, Thai and Devanagari.</summary>
    [System.Diagnostics.CodeAnalysis.SuppressMessage("Naming", "CA1720", Justification = "The name in scikit-learn.")]
    Char,
}

/// <summary>
/// Replaces each text column with one feature per term: the term's count in the text, weighted by how rare the term is. A word is a run of
/// at least two letters, digits or underscores. The new features follow the categorical ones, and a missing value is an empty text.
/// </summary>
/// <remarks>
/// In a <see cref="Pipeline"/>, this step takes the columns that have <see cref="TableColumn.IsFreeText"/> set. In a
/// <see cref="ColumnTransformer"/>, it takes the columns of its entry. <see cref="LogisticRegression"/>, <see cref="LinearSVC"/> and
/// <see cref="MultinomialNB"/> take up to a million terms, and other estimators up to 2,000.
/// </remarks>
[GenerateSerializer, Immutable, Alias("Cluster.Learning.TfidfVectorizer")]
public sealed record TfidfVectorizer : PipelineStep
{
    /// <summary>Gets whether to convert texts to lowercase.</summary>
    [Id(0)]
    public bool Lowercase { get; init; } = true;

    /// <summary>Gets the smallest and largest number of consecutive words in a term, up to 8. <c>(1, 2)</c> adds pairs of words.</summary>
    [Id(1)]
    public (int Min, int Max) NgramRange { get; init; } = (1, 1);

    /// <summary>Gets the number of texts, or their fraction up to 1.0, in which a term must occur. The default is 1.</summary>
    public FeatureCount MinDf { get => new(EncodedMinDf); init => EncodedMinDf = value.Encoded; }

    /// <summary>Gets the number of texts, or their fraction up to 1.0, in which a term may occur. The default is 1.0.</summary>
    public FeatureCount MaxDf { get => new(EncodedMaxDf); init => EncodedMaxDf = value.Encoded; }

    /// <summary>Gets how many of a column's most frequent terms to keep, or null for all. Ties are broken in alphabetical order.</summary>
    [Id(4)]
    public int? MaxFeatures { get; init; }

    /// <summary>Gets whether a term counts at most once per text.</summary>
    [Id(5)]
    public bool Binary { get; init; }

    /// <summary>Gets whether to replace a count with 1 plus its logarithm.</summary>
    [Id(6)]
    public bool SublinearTf { get; init; }

    /// <summary>Gets whether to weight terms by their inverse document frequency.</summary>
    [Id(7)]
    public bool UseIdf { get; init; } = true;

    /// <summary>Gets whether to compute document frequencies as if one more text contained every term.</summary>
    [Id(8)]
    public bool SmoothIdf { get; init; } = true;

    /// <summary>Gets how the features of each text are normalized.</summary>
    [Id(9)]
    public TfidfNorm Norm { get; init; }

    /// <summary>Gets whether <see cref="NgramRange"/> counts words or characters.</summary>
    [Id(10)]
    public TextAnalyzer Analyzer { get; init; }

    [Id(2)]
    internal double EncodedMinDf { get; private init; } = 1;

    [Id(3)]
    internal double EncodedMaxDf { get; private init; } = double.PositiveInfinity;
}
