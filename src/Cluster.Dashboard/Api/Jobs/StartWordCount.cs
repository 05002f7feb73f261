namespace Cluster.Dashboard.Api;

/// <summary>A request to start a word count.</summary>
internal sealed record StartWordCount : StartJob
{
    /// <summary>What counts as a word: Ascii (the default), Unicode, Space or Text.</summary>
    public WordDefinition Words { get; init; }

    /// <summary>Folds words to lower case before they are counted.</summary>
    public bool FoldCase { get; init; }

    /// <summary>Words that are left out, compared after folding.</summary>
    public IReadOnlyList<string> StopWords { get; init; } = [];

    protected override WordCountOptions CreateOptions() =>
        new() { Paths = Paths, Words = Words, FoldCase = FoldCase, StopWords = StopWords };
}
