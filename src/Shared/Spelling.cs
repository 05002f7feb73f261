namespace Cluster;

/// <summary>Suggests corrections for a misspelled word.</summary>
internal static class Spelling
{
    private const int MinPrefixLength = 4;

    /// <summary><c>Did you mean 'silo'?</c>, or nothing when no known word is near.</summary>
    public static string Question(string word, IEnumerable<string> known, int? length = null) =>
        Near(word, known, length) is { Count: > 0 } near ? $"Did you mean {string.Join(" or ", near.Select(one => $"'{one}'"))}?" : "";

    /// <summary>
    /// Returns the closest known words that are within a few edits of the word or start with it. A word that differs only in its number,
    /// such as silo-9, is not a misspelling.
    /// </summary>
    /// <param name="word">The word.</param>
    /// <param name="known">The candidates.</param>
    /// <param name="length">The allowed edit distance is a third of this. The default is the word's length.</param>
    public static IReadOnlyList<string> Near(string word, IEnumerable<string> known, int? length = null)
    {
        var candidates = known.Distinct(StringComparer.Ordinal).ToList();
        if (candidates.Contains(word))
            return [];

        var near = candidates
            .Where(one => WithoutNumber(one) != WithoutNumber(word) || one.Length != word.Length)
            .Select(
                one => (Word: one, Distance: word.Length >= MinPrefixLength && one.StartsWith(word, StringComparison.OrdinalIgnoreCase)
                    ? 1
                    : Distance(word.ToLowerInvariant(), one.ToLowerInvariant())))
            .Where(one => one.Distance <= Math.Max(1, Math.Min(length ?? word.Length, one.Word.Length) / 3))
            .ToList();
        return [.. near.Where(one => one.Distance == near.Min(other => other.Distance)).Select(one => one.Word)];
    }

    private static string WithoutNumber(string word) => word.TrimEnd('0', '1', '2', '3', '4', '5', '6', '7', '8', '9');

    /// <summary>The edit distance, counting insertions, deletions, substitutions and adjacent transpositions.</summary>
    private static int Distance(string from, string to)
    {
        var steps = new int[from.Length + 1, to.Length + 1];
        for (var i = 0; i <= from.Length; i++)
        {
            for (var j = 0; j <= to.Length; j++)
            {
                steps[i, j] = (i, j) switch
                {
                    (0, _) => j,
                    (_, 0) => i,
                    _ => Math.Min(Math.Min(steps[i - 1, j], steps[i, j - 1]) + 1, steps[i - 1, j - 1] + (from[i - 1] == to[j - 1] ? 0 : 1)),
                };
                var hasTwoLetters = i > 1 && j > 1;
                if (hasTwoLetters && from[i - 1] == to[j - 2] && from[i - 2] == to[j - 1])
                    steps[i, j] = Math.Min(steps[i, j], steps[i - 2, j - 2] + 1);
            }
        }

        return steps[from.Length, to.Length];
    }
}
