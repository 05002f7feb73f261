using System.Text.RegularExpressions;

namespace Cluster.PgWire;

/// <summary>A regular expression of PostgreSQL, spelled for DuckDB's engine RE2.</summary>
internal sealed partial class Pattern
{
    /// <summary>The classes are those of a UTF-8 locale of the GNU C library.</summary>
    public const string Alphanumerics =
        @"\p{L}\p{Nl}\p{Nd}" + "\u24b6-\u24e9\U0001f130-\U0001f149\U0001f150-\U0001f169\U0001f170-\U0001f189";

    private const string Spaces = "\t-\r \u1680\u2000-\u2006\u2008-\u200a\u2028\u2029\u205f\u3000";
    private const string Literal = @"\\[fnrt!-/:-@\[-`{-~ ]|[\ud800-\udbff].";
    private const string Member = $@"(?:{Literal}|[^\\\[\]-])";

    /// <summary>Some of these marks are letters to PostgreSQL, and RE2 has no class for those. The common accents are not.</summary>
    private const string Marks = @"[^\P{M}\x{300}-\x{344}\x{346}-\x{362}\x{20d0}-\x{20f0}\x{fe00}-\x{fe0f}]";

    /// <summary>With the option p, which EF Core sends, neither a dot nor a negated set matches a line break.</summary>
    private readonly bool _staysInLine;

    public Pattern(string text, bool ignoresCase)
    {
        var options = Options().Match(text).Value;
        (_staysInLine, IgnoresCase) = (options.Contains('p'), ignoresCase || options.Contains('i'));
        Tokens = [.. Piece().Matches(text, options.Length).Select(Translate)];
    }

    /// <summary>Each is a parenthesis, a bar, an anchor, a quantifier, or matches one character.</summary>
    public List<string> Tokens { get; }

    public bool IgnoresCase { get; }

    public string Sql => SqlText.Quoted($"(?{(IgnoresCase ? "i" : "")}{(_staysInLine ? "-" : "")}s){string.Concat(Tokens)}");

    /// <summary>Returns a text in which DuckDB finds the same letters as PostgreSQL, or else an error.</summary>
    public static string WithPlainLetters(Term text) => $"CASE WHEN regexp_matches({text.Repeated()}, '{Marks}') THEN error('initcap, \\w "
        + "and [:alnum:] are not supported for a text with vowel signs or similar marks. List the characters in brackets.') "
        + $"ELSE {text.Sql} END";

    /// <summary>Returns the expression for the text that the pattern searches.</summary>
    public string Subject(Term text) =>
        Tokens.Exists(token => token.Contains(@"\p{L}", StringComparison.Ordinal)) ? WithPlainLetters(text) : text.Sql;

    /// <summary>Returns the characters that a token lists itself.</summary>
    public static string WithoutClasses(string token) =>
        token.Replace(Alphanumerics, "", StringComparison.Ordinal).Replace(Spaces, "", StringComparison.Ordinal);

    private static string? ClassOf(string name) => name switch
    {
        @"\d" or "[:digit:]" => "0-9",
        @"\s" or "[:space:]" => Spaces,
        @"\w" => Alphanumerics + "_",
        "[:alnum:]" => Alphanumerics,
        _ => null,
    };

    private string Translate(Match piece) => piece.Value switch
    {
        _ when piece.Groups["other"].Success => throw Translator.Refusal(
            $"this use of {piece.Value} in a regular expression. Look-arounds, back references, word boundaries and most named classes "
            + "are missing"),
        ['[', var first, ..] => (first != '^' ? "[" : _staysInLine ? @"[^\n" : "[^") + string.Concat(
            piece.Groups["member"].Captures.Select(member => member.Value is "-" ? @"\-" : ClassOf(member.Value) ?? member.Value)) + "]",
        ['\\', var letter] when ClassOf($@"\{char.ToLowerInvariant(letter)}") is { } members =>
            $"[{(char.IsUpper(letter) ? "^" : "")}{members}]",
        var same => same,
    };

    [GeneratedRegex(@"^\(\?[ip]+\)")]
    private static partial Regex Options();

    [GeneratedRegex($@"\[(?>\^?)(?!\])(?<member>-)?(?>(?<member>\\[dsw]|\[:(?:digit|space|alnum):\]|{Member}(?:-{Member})?))*"
        + $@"(?<member>-)?\]|{Literal}|\\[dswDSW]|\((?:\?:|(?!\?))"
        + @"|(?:[*+?]|\{[0-9]{1,2}(?:,[0-9]{0,2})?\})\??|[^\\\[({]|(?<other>..?)", RegexOptions.Singleline)]
    private static partial Regex Piece();
}
