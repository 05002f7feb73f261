using System.Runtime.CompilerServices;
using System.Runtime.InteropServices;

namespace Cluster.Learning.Training;

/// <summary>The length that the features of a text are divided by.</summary>
internal enum RowNorm
{
    L2,
    L1,
    None,
}

/// <summary>How a text becomes terms and weights. The names are stored in model files.</summary>
internal sealed record TermRules(
    bool Lowercase = true, int FewestWords = 1, int MostWords = 1, bool Binary = false, bool SublinearTf = false,
    RowNorm Norm = RowNorm.L2)
{
    /// <summary>Whether each character counts as a word.</summary>
    public bool ByCharacter { get; init; }
}

/// <summary>The terms of a text column, which are its features. The names are stored in model files.</summary>
/// <param name="Rules">How terms are found and weighted.</param>
/// <param name="Terms">The terms, sorted by code point.</param>
/// <param name="Idf">The inverse document frequency of each term.</param>
internal sealed record Vocabulary(TermRules Rules, string[] Terms, double[] Idf) : IKept
{
    // Not a field, which would be sent to other silos.
    private static readonly ConditionalWeakTable<string[], Dictionary<string, int>> Places = [];

    /// <summary>The features of some texts. Unknown terms are ignored.</summary>
    public SparseRows Transform(string[] texts)
    {
        var places = Places.GetValue(Terms, static terms => terms.Index().ToDictionary(term => term.Item, term => term.Index))
            .GetAlternateLookup<ReadOnlySpan<char>>();
        var (reader, starts) = (new WordReader(Rules), new int[texts.Length + 1]);
        var (found, indices, values) = (new List<int>(), new List<int>(), new List<double>());
        for (var row = 0; row < texts.Length; row++)
        {
            reader.Read(texts[row]);
            found.Clear();
            for (var words = Rules.FewestWords; words <= Rules.MostWords; words++)
            {
                for (var first = 0; first + words <= reader.Count; first++)
                {
                    if (places.TryGetValue(reader.Term(first, words), out var place))
                        found.Add(place);
                }
            }

            found.Sort();
            for (int from = 0, to = 0; from < found.Count; from = to)
            {
                while (to < found.Count && found[to] == found[from])
                    to++;
                indices.Add(found[from]);
                values.Add(Frequency(to - from) * Idf[found[from]]);
            }
            Normalize(CollectionsMarshal.AsSpan(values)[starts[row]..]);
            starts[row + 1] = values.Count;
        }
        return new SparseRows(Terms.Length, starts, [.. indices], [.. values]);
    }

    /// <summary>The weight of a term that occurs in a text, before its inverse document frequency applies.</summary>
    public double Frequency(int count)
    {
        if (count == 1 || Rules.Binary)
            return 1;

        return Rules.SublinearTf ? Logarithm.Natural(count) + 1 : count;
    }

    private void Normalize(Span<double> row)
    {
        if (Rules.Norm == RowNorm.None)
            return;
        var sum = 0.0;
        foreach (var value in row)
            sum += Rules.Norm == RowNorm.L2 ? value * value : value;
        var length = Rules.Norm == RowNorm.L2 ? Math.Sqrt(sum) : sum;
        foreach (ref var value in row)
            value /= length;
    }
}
