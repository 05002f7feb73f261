using System.Text.RegularExpressions;

namespace Cluster.Formats;

[Flags]
internal enum GlobOptions
{
    None = 0,

    /// <summary>The pattern is a path of this system, and not the key of a store.</summary>
    Local = 1,

    /// <summary>Brackets are never sets.</summary>
    LiteralBrackets = 2,

    /// <summary>Wildcards also match a leading dot, as they do in DuckDB.</summary>
    Hidden = 4,
}

/// <summary>
/// Matches paths. Within a name, <c>*</c> is any text, <c>?</c> any character, and <c>[a-c]</c> or <c>[!a-c]</c> a set of characters. The
/// name <c>**</c> is any number of folders. As in a shell, only a name that begins with a dot matches one that does.
/// </summary>
internal sealed partial class Glob
{
    public const string AnyFolders = "**";

    private readonly char _separator;
    private readonly Regex[] _expressions;
    private readonly bool _hasSets;
    private readonly bool _matchesHidden;

    private Glob(string pattern, GlobOptions options)
    {
        var isLocal = options.HasFlag(GlobOptions.Local);
        _separator = isLocal ? Path.DirectorySeparatorChar : '/';
        (_hasSets, _matchesHidden) = (!options.HasFlag(GlobOptions.LiteralBrackets), options.HasFlag(GlobOptions.Hidden));
        var names = pattern.Split(_separator, StringSplitOptions.RemoveEmptyEntries);
        Names = names is [.., AnyFolders] ? [.. names, "*"] : names;
        var matching = RegexOptions.Singleline | RegexOptions.CultureInvariant
            | (isLocal && OperatingSystem.IsWindows() ? RegexOptions.IgnoreCase : RegexOptions.None);
        _expressions = Array.ConvertAll(Names, name => new Regex(Translate(name), matching));
    }

    /// <summary>The names between the separators. The last one is never <see cref="AnyFolders"/>.</summary>
    public string[] Names { get; }

    /// <summary>The number of leading names without a wildcard.</summary>
    public int LiteralNames => Enumerable.Range(0, Names.Length).TakeWhile(IsLiteral).Count();

    /// <summary>
    /// The meanings of a pattern, of which the first that matches a file counts. Brackets are sets only in the second, because many files
    /// have names such as <c>report [final].csv</c>.
    /// </summary>
    public static IEnumerable<Glob> MeaningsOf(string pattern, GlobOptions options)
    {
        yield return new Glob(pattern, options | GlobOptions.LiteralBrackets);
        if (!options.HasFlag(GlobOptions.LiteralBrackets) && pattern.Contains('[', StringComparison.Ordinal))
            yield return new Glob(pattern, options);
    }

    public static bool HasWildcards(ReadOnlySpan<char> path) => path.ContainsAny("*?[");

    public bool IsLiteral(int index) => !Names[index].AsSpan().ContainsAny(_hasSets ? "*?[" : "*?");

    /// <summary>Whether the name at an index matches that of a file or folder.</summary>
    public bool Matches(int index, string name) =>
        (_matchesHidden || name.StartsWith('.') == Names[index].StartsWith('.')) && _expressions[index].IsMatch(name);

    public bool Matches(string path)
    {
        // Whether the first i names of the pattern match the path so far.
        var reached = new bool[Names.Length + 1];
        reached[0] = true;
        foreach (var name in path.Split(_separator, StringSplitOptions.RemoveEmptyEntries))
        {
            var next = new bool[reached.Length];
            for (var i = 0; i < Names.Length; i++)
            {
                var isAnyFolders = Names[i] == AnyFolders;
                reached[i + 1] |= reached[i] && isAnyFolders;
                next[isAnyFolders ? i : i + 1] |= reached[i] && Matches(i, name);
            }

            reached = next;
        }

        return reached[^1];
    }

    private static string Expression(string part) => part switch
    {
        "*" => "\0",
        "?" => ".",
        ['[', '!', _, .., ']'] => $"[^{Members(part[2..^1])}]",
        ['[', .. var members, ']'] => $"[{Members(members)}]",
        _ => Regex.Escape(part),
    };

    /// <summary>A reversed range, as in <c>[2026-01]</c>, matches nothing. No name contains NUL.</summary>
    private static string Members(string set) => SetMember().Replace(set, range =>
        range.Value[0] > range.Value[^1] ? @"\u0000" : $@"\u{(int)range.Value[0]:X4}-\u{(int)range.Value[^1]:X4}");

    /// <summary>The text between two stars takes its first match for good. Otherwise many stars would take exponential time.</summary>
    private string Translate(string name) =>
        (_hasSets ? SetOrLetter() : Letter()).Replace(name, part => Expression(part.Value)).Split('\0') switch
        {
            [var first, .. var middle, var last] => $@"\A{first}{string.Concat(middle.Select(text => $"(?>.*?{text})"))}.*{last}\z",
            var only => $@"\A{only[0]}\z",
        };

    [GeneratedRegex(".(-.)?", RegexOptions.Singleline)]
    private static partial Regex SetMember();

    [GeneratedRegex(@"\[!?.[^\]]*\]|.", RegexOptions.Singleline)]
    private static partial Regex SetOrLetter();

    [GeneratedRegex(".", RegexOptions.Singleline)]
    private static partial Regex Letter();
}
