using Cluster.Formats;
using Cluster.Learning.Training;

namespace Cluster.Learning.Running;

/// <summary>How features are made of text columns.</summary>
/// <param name="Columns">The column indexes.</param>
/// <param name="Vocabularies">The terms of each column; empty while a single column's vocabulary is being fitted.</param>
/// <param name="IsSparse">Whether the estimator reads <see cref="FeatureBlock.Sparse"/>. All others get dense columns.</param>
internal sealed record TextFeatures(int[] Columns, Vocabulary[] Vocabularies, bool IsSparse)
{
    private const long MaxDenseValues = 250_000_000;

    public int Width => Vocabularies.Sum(vocabulary => vocabulary.Terms.Length);

    /// <summary>Appends the features of the texts to those of a block.</summary>
    public FeatureBlock AddTo(FeatureBlock block, Func<int, string[]> texts)
    {
        if (Vocabularies.Length == 0)
            return block with { ReadTexts = () => texts(Columns[0]) };
        if (!IsSparse && (long)block.Rows * Width > MaxDenseValues)
        {
            throw new TableException(
                $"This estimator needs a column for each of {Width:N0} terms, and a silo reads {block.Rows:N0} rows at once: more than "
                + $"{MaxDenseValues:N0} values. Lower MaxFeatures of the TfidfVectorizer, or use smaller files or row groups.");
        }
        var rows = Columns.Zip(Vocabularies, (column, terms) => terms.Transform(texts(column))).Aggregate((all, next) => all.Append(next));
        return IsSparse ? block with { Sparse = rows } : block with { Columns = [.. block.Columns, .. rows.ToColumns()] };
    }

    /// <summary>The names of the features, given those of the columns.</summary>
    public IEnumerable<string> Names(string[] columns) =>
        columns.SelectMany((column, i) => Vocabularies[i].Terms.Select(term => $"{column}={term}"));
}
