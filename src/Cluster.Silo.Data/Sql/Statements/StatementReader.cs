using System.Globalization;
using Cluster.Shared;
using Cluster.Sql;
using Cluster.Sql.Protocol;

namespace Cluster.Silo.Sql.Statements;

/// <summary>Reads the tokens of one statement from left to right.</summary>
/// <exception cref="SqlFailedException">Thrown by any member on unexpected text. The message marks the position.</exception>
internal sealed class StatementReader
{
    private readonly SqlQuestion _question;
    private readonly List<SqlToken> _tokens;
    private readonly Dictionary<string, object?> _values = new(StringComparer.OrdinalIgnoreCase);
    private readonly HashSet<string> _unused;
    private int _next;

    public StatementReader(SqlQuestion question)
    {
        (_question, _tokens) = (question, [.. SqlToken.Read(question.Text)]);
        while (_tokens is [.., { Text: ";" }])
            _tokens.RemoveAt(_tokens.Count - 1);

        if (_tokens.FindIndex(token => token.Is(";") || token.Kind == SqlTokenKind.Unclosed) is >= 0 and var fault)
        {
            _next = fault;
            throw Error(Next.Is(";") ? "Give one statement at a time: the text has several." : "This quote or comment is never closed.");
        }

        using var values = new BinaryReader(new MemoryStream(question.Parameters));
        for (var left = values.ReadInt32(); left > 0; left--)
            _values[values.ReadString()] = SqlValues.Read(values);

        _unused = new HashSet<string>(_values.Keys, StringComparer.OrdinalIgnoreCase);
    }

    public SqlToken Next => Peek(0);

    public bool IsAtEnd => _next == _tokens.Count;

    /// <summary>Returns a token without reading it. After the last one, its text is empty.</summary>
    public SqlToken Peek(int ahead) => _next + ahead < _tokens.Count
        ? _tokens[_next + ahead]
        : new SqlToken(SqlTokenKind.Symbol, "", _tokens is [.., var last] ? last.End : 0);

    public bool Sees(params string[] words) => words.Index().All(word => Peek(word.Index).Is(word.Item));

    /// <summary>Reads a sequence of keywords or symbols, if it comes next.</summary>
    public bool Take(params string[] words)
    {
        var found = Sees(words);
        _next += found ? words.Length : 0;
        return found;
    }

    public void Expect(string word)
    {
        if (!Take(word))
            throw Expected(word);
    }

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
        SqlTokenKind.Word => _tokens[_next++].Text,
        SqlTokenKind.QuotedName => Unquoted(_tokens[_next++].Text),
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
            return Next.Text.StartsWith('\'') ? Unquoted(_tokens[_next++].Text) : throw Expected("a string in single quotes");

        var value = _values.GetValueOrDefault(Next.Text[1..]) as string ?? throw Error($"The parameter {Next.Text} needs a string value.");
        _unused.Remove(_tokens[_next++].Text[1..]);
        return value;
    }

    /// <summary>Reads a whole number from 0, or a parameter with one.</summary>
    public long Number(long max)
    {
        var value = Next.Kind == SqlTokenKind.Parameter ? _values.GetValueOrDefault(Next.Text[1..]) : Next.Text;
        if (!long.TryParse($"{value}", NumberStyles.None, CultureInfo.InvariantCulture, out var number) || number > max)
            throw Expected(max == long.MaxValue ? "a whole number" : $"a whole number up to {max}");

        _unused.Remove(_tokens[_next++].Text[1..]);
        return number;
    }

    /// <summary>Returns the text up to the end, or up to the first place outside parentheses where <paramref name="stop"/> holds.</summary>
    public string Until(Func<bool> stop)
    {
        var (first, depth) = (_next, 0);
        for (; !IsAtEnd && (depth > 0 || !stop()); _next++)
        {
            depth += Next.Is("(") ? 1 : Next.Is(")") ? -1 : 0;
            if (depth < 0)
                throw Error("This parenthesis was never opened.");
        }

        return _next == first ? "" : _question.Text[_tokens[first].Start.._tokens[_next - 1].End];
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

    private static string Unquoted(string text) => text[1..^1].Replace(new string(text[0], 2), text[..1], StringComparison.Ordinal);
}
