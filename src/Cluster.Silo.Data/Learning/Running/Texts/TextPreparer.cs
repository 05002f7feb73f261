using Cluster.Formats;
using Cluster.Learning.Training;

namespace Cluster.Learning.Running;

/// <summary>Fits the <see cref="TfidfVectorizer"/> steps of a pipeline.</summary>
/// <param name="source">The table.</param>
/// <param name="pipeline">All steps of the pipeline.</param>
/// <param name="trainer">Creates a trainer over some columns, for a step of the given name.</param>
internal sealed class TextPreparer(TableSource source, IReadOnlyList<PipelineStep> pipeline, Func<string, Preparation, Trainer> trainer)
{
    private const int MaxWords = 8;
    private const int MaxSparseTerms = 1_000_000;
    private const int MaxDenseTerms = 2000;

    /// <summary>The features of the text columns so far; null if there are none.</summary>
    public TextFeatures? Features { get; private set; }

    /// <summary>Warns of free text that a model takes as categories, or as words although its script has none to find.</summary>
    public static IEnumerable<string> Warnings(TableSource source, Preparation features) =>
        features.Categories.Select(category => source.Columns[category.Index]).Where(column => column.IsFreeText).Select(column =>
            $"Column '{column.Name}' holds free text, and each text is a category of its own. A model learns little from that: "
            + "put a TfidfVectorizer into the pipeline.")
        .Concat((features.Texts?.Columns.Zip(features.Texts.Vocabularies) ?? []).Where(text => NeedsCharacters(text.Second)).Select(text =>
            $"Column '{source.Columns[text.First].Name}' is in a script that does not split into words at spaces and marks. "
            + "Learn from its characters: set Analyzer=char and NgramRange=1,3."));

    /// <summary>Finds the vocabularies of the text columns in a group, and returns its other columns.</summary>
    public async Task<int[]> FitAsync(int[] columns, IReadOnlyList<PipelineStep> steps)
    {
        if (steps.OfType<TfidfVectorizer>().FirstOrDefault() is not { } options)
            return columns;
        var isEntry = pipeline[0] is ColumnTransformer;
        var texts = Array.FindAll(columns, i => isEntry ? source.Columns[i].Kind != SourceColumnKind.Empty : source.Columns[i].IsFreeText);
        if (texts.Length == 0 && !isEntry)
        {
            throw new TableException(
                "The pipeline has a TfidfVectorizer, but no feature column looks like free text. Name one in TableOptions.Texts (--text).");
        }

        var estimator = pipeline.OfType<Estimator>().First();
        var isSparse = estimator is LogisticRegression or LinearSVC or MultinomialNB;
        foreach (var column in texts)
        {
            var view = new Preparation([], []) { Texts = new TextFeatures([column], [], isSparse) };
            var vocabulary = await trainer("vocabulary", view).RunAsync(Start(source.Columns[column].Name, options));
            Features = new TextFeatures([.. Features?.Columns ?? [], column], [.. Features?.Vocabularies ?? [], vocabulary], isSparse);
            if ((isSparse ? MaxSparseTerms : MaxDenseTerms) is var max && Features.Width > max)
            {
                throw new TableException(
                    $"The texts have {Features.Width:N0} terms, and {estimator.GetType().Name} takes up to {max:N0}. Set MaxFeatures or "
                    + $"MinDf of the TfidfVectorizer{(isSparse ? "" : ", or use LogisticRegression, LinearSVC or MultinomialNB")}.");
            }
        }
        return [.. columns.Except(texts)];
    }

    // Vowel signs cut the words of South Asian scripts into fragments. Chinese and Japanese have no spaces.
    private static bool NeedsCharacters(Vocabulary words) => !words.Rules.ByCharacter && words.Terms.Length < 2 * words.Terms.Count(term =>
        term[0] is (>= '\u0900' and <= '\u109f') or (>= '\u1780' and <= '\u17ff')
        || (term[0] is >= '\u3040' and <= '\u9fff' && term.Split(' ')[0].Length > 4));

    private static VocabularyPass Start(string column, TfidfVectorizer options)
    {
        var (fewest, max) = options.NgramRange;
        if (fewest < 1 || max < fewest || max > MaxWords)
            throw new TableException($"NgramRange is {options.NgramRange}. Give two numbers from 1 to {MaxWords}, the smaller one first.");
        if (options.MaxFeatures < 1)
            throw new TableException($"MaxFeatures of the TfidfVectorizer is {options.MaxFeatures}. Give a positive number of terms.");
        if (!Enum.IsDefined(options.Norm))
            throw new TableException($"Norm is {options.Norm}. Use L2, L1 or None.");
        var rules = new TermRules(options.Lowercase, fewest, max, options.Binary, options.SublinearTf, (RowNorm)options.Norm);
        return new VocabularyPass(column, rules with { ByCharacter = options.Analyzer != TextAnalyzer.Word })
        {
            MinDf = Bound(options.EncodedMinDf, nameof(options.MinDf)),
            MaxDf = Bound(options.EncodedMaxDf, nameof(options.MaxDf)),
            MaxFeatures = options.MaxFeatures,
            UseIdf = options.UseIdf,
            SmoothIdf = options.SmoothIdf,
        };

        static double Bound(double value, string name) => value >= 0 && (value < 1 || value == Math.Floor(value))
            ? value
            : throw new TableException($"{name} is {value}. Give an integer count of texts, or a fraction of them up to 1.0.");
    }
}
