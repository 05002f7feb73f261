namespace Cluster.Data;

/// <summary>Keeps a spreadsheet from running a CSV cell as a formula. Apply it to strings and headers, not to numbers.</summary>
public static class SpreadsheetText
{
    /// <summary>Whether a spreadsheet may take a cell with this text for a formula.</summary>
    public static bool IsFormula(ReadOnlySpan<char> text) => text is ['=' or '+' or '-' or '@' or '\t' or '\r', ..];

    /// <summary>The text with an apostrophe before it if it may be taken for a formula or lose digits, and otherwise as it is.</summary>
    public static string Escape(string text) => IsFormula(text) || LosesDigits(text) ? $"'{text}" : text;

    /// <summary>A spreadsheet reads digits as a number: it drops leading zeros and keeps only 15 digits.</summary>
    private static bool LosesDigits(ReadOnlySpan<char> text) =>
        text is ['0', _, ..] or { Length: > 15 } && !text.ContainsAnyExceptInRange('0', '9');
}
