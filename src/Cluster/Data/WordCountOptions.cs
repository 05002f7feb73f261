namespace Cluster.Data;

/// <summary>Options for a word count: the input, the definition of a word, and the output.</summary>
[GenerateSerializer, Immutable, Alias("Cluster.Data.WordCountOptions")]
public sealed record WordCountOptions : JobOptions
{
    /// <summary>Gets the rule for splitting text into words.</summary>
    [Id(0)]
    public WordDefinition Words { get; init; }

    /// <summary>
    /// Gets whether words are converted to lowercase before they are counted. Each character is converted by Unicode's simple lowercase
    /// mapping, independent of culture.
    /// </summary>
    [Id(1)]
    public bool FoldCase { get; init; }

    /// <summary>Gets the words to exclude. If <see cref="FoldCase"/> is set, they are compared after case folding.</summary>
    [Id(2)]
    public IReadOnlyList<string> StopWords { get; init; } = [];
}
