using System.Globalization;
using System.Numerics;
using System.Text;
using System.Text.RegularExpressions;

namespace Cluster.PgWire;

/// <summary>
/// Of the matches that begin at one place, PostgreSQL takes the longest, and RE2 the first that it tries: <c>a|ab</c> finds <c>ab</c> and
/// <c>a</c>. This refuses a pattern unless both are sure to take the same.
/// </summary>
/// <remarks>
/// They do if, at each choice, the way that RE2 prefers either fails or gives a longer match than the other. They also do in a simple tail
/// of the pattern, where only single characters repeat: there, the later of two matches' positions always form a match too.
/// </remarks>
internal sealed class PatternMatch
{
    private const int MaxTokens = 1000;
    private const int Unbounded = int.MaxValue;

    /// <summary>A set has a bit for each of these. The first three stand for the letters, the spaces and the rest beyond ASCII.</summary>
    private static readonly string Samples = "é\u2003€" + string.Concat(Enumerable.Range(3, 125).Select(code => (char)code));
    private static readonly UInt128 BeyondAscii = 7;

    private readonly List<string> _tokens;
    private readonly bool _ignoresCase;
    private int _at;

    public PatternMatch(Pattern pattern)
    {
        (_tokens, _ignoresCase) = (pattern.Tokens, pattern.IgnoresCase);
        var quantifiers = _tokens.FindAll(token => BoundsOf(token) is var (min, max) && (min != max || token.Contains(',')));
        var lazy = quantifiers.Count(token => token is [_, .., '?']);
        var isAllLazy = lazy == quantifiers.Count && !_tokens.Contains("|");

        // In ^x|x$, which trims both ends, the second way matches nothing at the start that the first does not.
        if (_tokens is ["^", .. var inner, "$"] && inner.IndexOf("|") is > 0 and var bar && inner[..bar].SequenceEqual(inner[(bar + 1)..]))
            _tokens = inner.Contains(")") ? _tokens : inner[..bar];

        var whole = _tokens.Count <= MaxTokens ? Alternatives() : throw Translator.Refusal("such a long regular expression here");
        CanBeEmpty = whole.Shape.MinLength == 0;
        if (lazy > 0 ? !(isAllLazy && whole.IsSimple) : !whole.IsClear(Shape.Empty, true))
        {
            throw Translator.Refusal("this regular expression here, because it can match one text in several ways. Let each alternative "
                + "and optional group differ from what else can come at its place, and do not mix *? with * or |");
        }
    }

    public bool CanBeEmpty { get; }

    /// <summary>The capturing groups.</summary>
    public List<(bool IsOptional, bool CanBeEmpty)> Groups { get; } = [];

    private string Next => _tokens.ElementAtOrDefault(_at) ?? ")";

    private static (int Min, int Max)? BoundsOf(string token) => token[0] switch
    {
        '?' => (0, 1),
        '*' => (0, Unbounded),
        '+' => (1, Unbounded),
        '{' when token.Trim('{', '}', '?').Split(',').Select(Bound).ToList() is var bounds => (bounds[0], bounds[^1]),
        _ => null,
    };

    private static int Bound(string digits) => digits is "" ? Unbounded : int.Parse(digits, CultureInfo.InvariantCulture);

    private Part Alternatives()
    {
        var groups = Groups.Count;
        List<Part> ways = [Sequence()];
        while (Next == "|")
        {
            _at++;
            ways.Add(Sequence());
        }

        if (ways is [var only])
            return only;

        var shape = ways.Select(way => way.Shape).Aggregate((one, other) => one.Or(other));
        var areAlike = shape.HasOneLength && Groups.Count == groups;
        MakeOptional(groups);
        return new(shape, shape.HasOneLength, (rest, isTail) =>
        {
            var shapes = ways.ConvertAll(way => way.Shape.Then(rest));
            return areAlike || ways.Index().All(way =>
                way.Item.IsClear(rest, isTail) && shapes.Skip(way.Index + 1).All(shapes[way.Index].Outlasts));
        });
    }

    private Part Sequence()
    {
        if (Next is "|" or ")")
            return new(Shape.Empty, true, (_, _) => true);

        var (first, then) = (Repetition(), Sequence());
        return new(first.Shape.Then(then.Shape), first.IsSimple && then.IsSimple, (rest, isTail) =>
            then.IsClear(rest, isTail) && first.IsClear(then.Shape.Then(rest), isTail && then.IsSimple));
    }

    private Part Repetition()
    {
        var (groups, start) = (Groups.Count, Next);
        var once = Atom();
        if (BoundsOf(Next) is not var (min, max))
            return once;

        _at++;
        if (min == 0)
            MakeOptional(groups);

        // PostgreSQL forgets what an inner group has captured in an earlier round.
        var hasInnerGroup = max > 1 && Groups.Count > groups + (start == "(" ? 1 : 0);
        var isCharacter = start[0] != '(';
        var shape = once.Shape.Repeat(min, max) with { Run = isCharacter && max == Unbounded ? once.Shape.Characters[0] : 0 };
        return new(shape, !hasInnerGroup && (isCharacter || shape.HasOneLength), (rest, isTail) =>
        {
            var after = max > 1 ? once.Shape.Repeat(0, Unbounded).Then(rest) : rest;

            // As in (www\.)?[^/]+, where leaving the group out cannot lengthen the match.
            var isCovered = max == 1 && once.Shape.HasOneLength && once.Shape.Characters.All(set => (set & (~rest.Run | BeyondAscii)) == 0);
            var isLongestBest = isTail && (isCharacter || isCovered);
            var isDecided = min == max || isLongestBest || once.Shape.Then(after).Outlasts(rest);
            if (!isDecided || hasInnerGroup)
                return false;

            return once.IsClear(after, isTail && max == 1);
        });
    }

    private Part Atom()
    {
        var (token, group) = (_tokens[_at++], Groups.Count);
        if (token[0] != '(')
            return new(token is "^" or "$" ? Shape.Empty : Shape.Of(SetOf(token)), true, (_, _) => true);

        if (token == "(")
            Groups.Add(default);

        var inner = Alternatives();
        _at++;
        if (token == "(")
            Groups[group] = (false, inner.Shape.MinLength == 0);

        return inner;
    }

    private void MakeOptional(int first)
    {
        for (var group = first; group < Groups.Count; group++)
            Groups[group] = Groups[group] with { IsOptional = true };
    }

    private UInt128 SetOf(string token)
    {
        // .NET reads a character beyond U+FFFF as two, and refuses an escaped underscore.
        var text = string.Concat(token.EnumerateRunes().Select(one => one.IsBmp ? (char)one.Value : '\uffff'));
        try
        {
            var options = RegexOptions.CultureInvariant | RegexOptions.Singleline | (_ignoresCase ? RegexOptions.IgnoreCase : 0);
            var found = new Regex(Regex.Replace(text, @"(\\\\)|\\(_)", "$1$2"), options).Matches(Samples);
            var listed = Pattern.WithoutClasses(token);
            return found.Aggregate(Ascii.IsValid(listed) && !listed.Any(one => one < 3) ? 0 : BeyondAscii, (set, one) =>
                set | (UInt128.One << one.Index));
        }
        catch (RegexParseException)
        {
            throw new PgException(SqlState.InvalidPattern, $"A regular expression is not valid at {token}.");
        }
    }

    /// <summary>A part of a pattern. <c>IsClear</c> gets the shape of what follows it, and whether all that is simple.</summary>
    private sealed record Part(Shape Shape, bool IsSimple, Func<Shape, bool, bool> IsClear);

    /// <summary>The characters that a match can have at its first places, and a bit for each length. The last means any greater.</summary>
    private sealed record Shape(UInt128[] Characters, ulong Lengths)
    {
        private const int Places = 16;

        public static readonly Shape Empty = new(new UInt128[Places], 1);

        /// <summary>The characters of which a match can begin with any number.</summary>
        public UInt128 Run { get; init; }

        public int MinLength => BitOperations.TrailingZeroCount(Lengths);

        public bool HasOneLength => BitOperations.IsPow2(Lengths) && MinLength < Places;

        public static Shape Of(UInt128 set) => new([set, .. new UInt128[Places - 1]], 2);

        public Shape Or(Shape other) => new([.. Characters.Zip(other.Characters, (one, two) => one | two)], Lengths | other.Lengths);

        public Shape Then(Shape next)
        {
            var (characters, lengths) = (Characters.ToArray(), 0UL);
            foreach (var length in Enumerable.Range(0, Places + 1).Where(length => ((Lengths >> length) & 1) == 1))
            {
                lengths |= next.Lengths << length;
                for (var place = length; place < Places; place++)
                    characters[place] |= next.Characters[place - length];
            }

            const ulong Last = 1 << Places;
            return new(characters, lengths < Last ? lengths : (lengths % Last) | Last) { Run = Lengths == 1 ? next.Run : Run };
        }

        public Shape Repeat(int min, int max) =>
            Enumerable.Range(0, Math.Min(max, Places)).Aggregate(Empty, (all, round) => all.Then(round < min ? this : Or(Empty)));

        /// <summary>Whether, where this matches, any match of the other is shorter.</summary>
        public bool Outlasts(Shape other) => Characters.Take(MinLength).Zip(other.Characters).Any(sets => (sets.First & sets.Second) == 0);
    }
}
