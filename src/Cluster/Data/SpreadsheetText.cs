namespace Cluster.Data;

/// <summary>Prevents spreadsheets from running CSV cells as formulas. Apply it to strings and headers, not to numbers.</summary>
public static class SpreadsheetText
{
    /// <summary>Determines whether a spreadsheet might treat a cell with this text as a formula.</summary>
    public static bool IsFormula(ReadOnlySpan<char> text) => text is ['=' or '+' or '-' or '@' or '\t' or '\r', ..];

    /// <summary>
    /// Prefixes an apostrophe if a spreadsheet might treat the text as a formula or drop digits from it. Returns other text unchanged.
    /// </summary>
    public static string Escape(string text) => IsFormula(text) || LosesDigits(text) ? $"'{text}" : text;

    /// <summary>A spreadsheet reads digits as a number: it drops leading zeros and keeps only 15 digits.</summary>
    private static bool LosesDigits(ReadOnlySpan<char> text) =>
        text is ['0', _, ..] or { Length: > 15 } && !text.ContainsAnyExceptInRange('0', '9');
}
