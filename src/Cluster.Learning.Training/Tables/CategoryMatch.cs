using System.Text.RegularExpressions;

namespace Cluster.Learning.Training;

/// <summary>Finds the category that a value means: true for True, and 1067 for 01067 unless another category is that number, too.</summary>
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
    public int IndexOf(string text) =>
        _exact.TryGetValue(text, out var index) || (Meaning(text) is { } meaning && _meant.TryGetValue(meaning, out index)) ? index : -1;

    // Only integers are compared as numbers, and by their digits: 1.10 is another version than 1.1, and a double would merge long ids.
    private static object? Meaning(string text) =>
        bool.TryParse(text, out var truth) ? truth
        : Integer().Match(text) is { Success: true } match ? match.Groups[1].Value + match.Groups[2].Value
        : null;

    [GeneratedRegex(@"^(-?)0*([1-9][0-9]*|0)(?:\.0+)?\z")]
    private static partial Regex Integer();
}
