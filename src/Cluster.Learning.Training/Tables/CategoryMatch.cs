using System.Text;
using System.Text.RegularExpressions;

namespace Cluster.Learning.Training;

/// <summary>
/// Matches a value to a category: true matches True, 1067 matches 01067, and an accent matches however it is composed, unless the match is
/// ambiguous.
/// </summary>
internal sealed partial class CategoryMatch
{
    private readonly Dictionary<string, int> _exact = [];
    private readonly Dictionary<object, int> _meant = [];

    /// <param name="known">The categories.</param>
    public CategoryMatch(IEnumerable<string> known)
    {
        foreach (var (index, category) in known.Index())
        {
            _exact[category] = index;
            if (Meaning(category) is { } meaning && !_meant.TryAdd(meaning, index))
                _meant[meaning] = -1;
        }
    }

    /// <summary>The index of the category, or -1.</summary>
    public int IndexOf(string text)
    {
        if (_exact.TryGetValue(text, out var index))
            return index;

        return Meaning(text) is { } meaning && _meant.TryGetValue(meaning, out index) ? index : -1;
    }

    /// <summary>The usual other spellings that match a category, for a runtime that compares strings exactly.</summary>
    public IEnumerable<string> OtherSpellings() => _meant.Where(meant => meant.Value >= 0)
        .SelectMany(IEnumerable<string> (meant) => meant.Key switch
        {
            true => ["true", "True", "TRUE"],
            false => ["false", "False", "FALSE"],
            string text when !Ascii.IsValid(text) => [text, Accents.Decomposed(text)],
            var digits => [$"{digits}", $"{digits}.0"],
        })
        .Except(_exact.Keys);

    // Only integers are compared numerically, and by their digits: versions 1.10 and 1.1 differ, and a double would merge long IDs.
    private static object? Meaning(string text) =>
        bool.TryParse(text, out var truth) ? truth
        : Integer().Match(text) is { Success: true } match ? match.Groups[1].Value + match.Groups[2].Value
        : Ascii.IsValid(text) ? null
        : Accents.Composed(text);

    [GeneratedRegex(@"^(-?)0*([1-9][0-9]*|0)(?:\.0+)?\z")]
    private static partial Regex Integer();
}
