using System.Globalization;
using Cluster.Shared;
using Cluster.Sql;
using Cluster.Sql.Protocol;

namespace Cluster.Silo.Sql.Statements;

/// <summary>Reads a statement in DuckDB's dialect, with its parameters.</summary>
/// <exception cref="SqlFailedException">Thrown by any member on unexpected text. The message marks the position.</exception>
internal sealed class StatementReader : SqlCursor
{
    private readonly SqlQuestion _question;
    private readonly Dictionary<string, object?> _values = new(StringComparer.OrdinalIgnoreCase);
    private readonly HashSet<string> _unused;

    public StatementReader(SqlQuestion question) : base(TokensOf(question.Text))
    {
        _question = question;
        using var values = new BinaryReader(new MemoryStream(question.Parameters));
        for (var left = values.ReadInt32(); left > 0; left--)
            _values[values.ReadString()] = SqlValues.Read(values);

        _unused = new HashSet<string>(_values.Keys, StringComparer.OrdinalIgnoreCase);
    }

    public SqlToken Next => TokenAt(0);

    public SqlToken Peek(int ahead) => TokenAt(ahead);

    public void ExpectEnd()
    {
        if (!IsAtEnd)
            throw Expected("the end of the statement");

        if (_unused.FirstOrDefault() is { } name)
        {
            throw new SqlFailedException(
                $"There is a value for ${name}, which the statement does not use. Within quotes ${name} is text: leave the quotes out.");
        }
    }

    public string Name() => Next.Kind switch
    {
        SqlTokenKind.Word or SqlTokenKind.QuotedName => ReadToken().Value,
        SqlTokenKind.Parameter => throw Error("A name cannot be a parameter. Write it in the text, if necessary with SqlQuery.FromText."),
        _ => throw Expected("a name"),
    };

    public string NameOrText() => Next.Kind is SqlTokenKind.Literal or SqlTokenKind.Parameter ? Text() : Name();

    public string TableName()
    {
        var name = Name();
        name = name.ToUpperInvariant() is "MAIN" or "PUBLIC" && Take(".") ? Name() : name;
        return Sees(".") ? throw Error("Schemas are not supported. Give only the name of the table or view.") : name;
    }

    /// <summary>Reads a list of distinct names in parentheses. <paramref name="rest"/> reads what follows each name.</summary>
    public List<string> Names(Action<string>? rest = null)
    {
        var (names, seen) = (new List<string>(), new HashSet<string>(StringComparer.OrdinalIgnoreCase));
        Expect("(");
        do
        {
            var name = Name();
            names.Add(seen.Add(name) ? name : throw Error($"The list has {name} twice. Give each name once."));
            rest?.Invoke(name);
        }
        while (Take(",") && !Sees(")"));
        Expect(")");
        return names;
    }

    /// <summary>Reads a string in single quotes, or a parameter whose value is a string.</summary>
    public string Text()
    {
        if (Next.Kind != SqlTokenKind.Parameter)
            return Next.Text.StartsWith('\'') ? ReadToken().Value : throw Expected("a string in single quotes");

        var value = _values.GetValueOrDefault(Next.Text[1..]) as string ?? throw Error($"The parameter {Next.Text} needs a string value.");
        _unused.Remove(ReadToken().Text[1..]);
        return value;
    }

    /// <summary>Reads a whole number from 0, or a parameter with one.</summary>
    public long Number(long max)
    {
        var value = Next.Kind == SqlTokenKind.Parameter ? _values.GetValueOrDefault(Next.Text[1..]) : Next.Text;
        if (!long.TryParse($"{value}", NumberStyles.None, CultureInfo.InvariantCulture, out var number) || number > max)
            throw Expected(max == long.MaxValue ? "a whole number" : $"a whole number up to {max}");

        _unused.Remove(ReadToken().Text[1..]);
        return number;
    }

    /// <summary>Returns the text up to the end, or up to the first place outside parentheses where <paramref name="stop"/> holds.</summary>
    public string Until(Func<bool> stop)
    {
        var (first, start) = (Position, Next.Start);
        SkipUntil(stop);
        if (Sees(")") && !stop())
            throw Error("This parenthesis was never opened.");

        return Position == first ? "" : _question.Text[start..TokenAt(-1).End];
    }

    /// <summary>Builds a query from SQL text and the parameters that it uses. The worker checks it like any other query.</summary>
    public SqlQuestion Query(string text)
    {
        if (text.Length == 0)
            throw Expected("a query");

        var used = SqlToken.Read(text).Where(token => token.Kind == SqlTokenKind.Parameter).Select(token => token.Text[1..]).ToList();
        _unused.ExceptWith(used);
        var values = _values.IntersectBy(used, value => value.Key, StringComparer.OrdinalIgnoreCase).ToDictionary();
        return _question with { Text = text, Parameters = SqlQuery.FromText(text, values).ParameterBytes() };
    }

    public SqlFailedException Expected(string what) =>
        Error($"Expected {what}, but {(IsAtEnd ? "the statement ends" : $"found {Next.Text}")}.");

    public SqlFailedException Error(string message) => new(MarkedPlace.Add(message, _question.Text, Next.Start));

    protected override Exception Mismatch(string expected) => Expected(expected);

    private static List<SqlToken> TokensOf(string text)
    {
        if (StatementLimits.Refusal(text) is { } refusal)
            throw new SqlFailedException(refusal);

        List<SqlToken> tokens = [.. SqlToken.Read(text)];
        while (tokens is [.., { Text: ";" }])
            tokens.RemoveAt(tokens.Count - 1);

        if (tokens.Find(token => token.Is(";") || token.Kind == SqlTokenKind.Unclosed) is not { Text: not null } fault)
            return tokens;

        var message = fault.Is(";") ? "Give one statement at a time: the text has several." : "This quote or comment is never closed.";
        throw new SqlFailedException(MarkedPlace.Add(message, text, fault.Start));
    }
}
