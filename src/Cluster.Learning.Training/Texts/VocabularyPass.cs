using System.Runtime.InteropServices;
using Cluster.Formats;

namespace Cluster.Learning.Training;

/// <summary>Finds the vocabulary of a text column in one pass, as scikit-learn's <c>TfidfVectorizer</c> does.</summary>
/// <param name="Column">The name of the column, for errors.</param>
/// <param name="Rules">How terms are found and weighted.</param>
internal sealed record VocabularyPass(string Column, TermRules Rules) : Pass<Vocabulary, TermCounts>
{
    /// <summary>The minimum document frequency of a term: a fraction below 1, a count, or infinity for all documents.</summary>
    public double MinDf { get; init; } = 1;

    /// <summary>The maximum document frequency, in the same form as <see cref="MinDf"/>.</summary>
    public double MaxDf { get; init; } = double.PositiveInfinity;

    public int? MaxFeatures { get; init; }

    public bool UseIdf { get; init; } = true;

    public bool SmoothIdf { get; init; } = true;

    protected override TermCounts ComputeBlock(FeatureBlock block)
    {
        var (texts, reader, counts) = (block.ReadTexts!(), new WordReader(Rules), new TermCounts(block.Rows, []));
        var terms = counts.Terms.GetAlternateLookup<ReadOnlySpan<char>>();
        for (var row = 0; row < texts.Length; row++)
        {
            reader.Read(texts[row]);
            for (var words = Rules.FewestWords; words <= Rules.MostWords; words++)
            {
                for (var first = 0; first + words <= reader.Count; first++)
                {
                    ref var count = ref CollectionsMarshal.GetValueRefOrAddDefault(terms, reader.Term(first, words), out var isKnown);
                    count = new TermCount(count.Texts + (isKnown && count.LastRow == row ? 0 : 1), count.Total + 1, row);
                }
            }
            counts.CheckSize();
        }
        return counts;
    }

    protected override TrainingStep<Vocabulary> Next(TermCounts merged)
    {
        if (merged.Terms.Count == 0)
        {
            throw new TableException(
                $"Column '{Column}' has no terms in the training rows: a word needs at least two letters or digits. "
                + "Drop the column, or set the Analyzer of the TfidfVectorizer to Char.");
        }
        var (min, max) = (Texts(MinDf), Texts(MaxDf));
        var kept = merged.Terms.Where(term => term.Value.Texts >= min && term.Value.Texts <= max).ToArray();
        if (kept.Length == 0)
        {
            throw new TableException(
                $"No term of column '{Column}' occurs in at least {Math.Ceiling(min):N0} and at most {Math.Floor(max):N0} texts. "
                + "Lower MinDf or raise MaxDf.");
        }

        var byCodePoint = Comparer<string>.Create(Compare);
        if (MaxFeatures is { } limit)
        {
            var byCount = kept.OrderByDescending(term => Rules.Binary ? term.Value.Texts : term.Value.Total);
            kept = [.. byCount.ThenBy(term => term.Key, byCodePoint).Take(limit)];
        }
        var (terms, idf) = (Array.ConvertAll(kept, term => term.Key), Array.ConvertAll(kept, term => Idf(term.Value.Texts)));
        Array.Sort(terms, idf, byCodePoint);
        return new Trained<Vocabulary>(new Vocabulary(Rules, terms, idf));

        double Texts(double bound) => bound < 1 ? bound * merged.Rows : double.IsPositiveInfinity(bound) ? merged.Rows : bound;

        double Idf(double texts) => UseIdf ? Logarithm.Natural(SmoothIdf ? (merged.Rows + 1) / (texts + 1) : merged.Rows / texts) + 1 : 1;
    }

    // Python's order. In .NET's ordinal order, surrogate pairs come before letters such as the full-width ones.
    private static int Compare(string one, string other)
    {
        var same = one.AsSpan().CommonPrefixLength(other);
        return same == one.Length || same == other.Length ? one.Length - other.Length : Rank(one[same]) - Rank(other[same]);

        static int Rank(char unit) => char.IsSurrogate(unit) ? unit + 0x10000 : unit;
    }
}

/// <summary>How often a term occurs.</summary>
/// <param name="Texts">The number of documents that contain it.</param>
/// <param name="Total">The total number of occurrences.</param>
/// <param name="LastRow">While a block is counted, the last row that had the term.</param>
internal readonly record struct TermCount(long Texts, long Total, int LastRow = 0);

/// <summary>The terms of some rows.</summary>
internal sealed record TermCounts(long Rows, Dictionary<string, TermCount> Terms) : Partial
{
    /// <summary>The driver holds all terms, at about 100 bytes each.</summary>
    private const int MaxTerms = 5_000_000;

    public override Partial Merge(Partial other)
    {
        var counts = (TermCounts)other;
        foreach (var (term, count) in counts.Terms)
        {
            ref var sum = ref CollectionsMarshal.GetValueRefOrAddDefault(Terms, term, out _);
            sum = new TermCount(sum.Texts + count.Texts, sum.Total + count.Total);
        }
        CheckSize();
        return this with { Rows = Rows + counts.Rows };
    }

    public void CheckSize()
    {
        if (Terms.Count > MaxTerms)
        {
            throw new TableException(
                $"A text column has more than {MaxTerms:N0} different terms, too many to count. Narrow NgramRange, or use fewer rows.");
        }
    }
}
