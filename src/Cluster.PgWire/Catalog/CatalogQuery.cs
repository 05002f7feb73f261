namespace Cluster.PgWire;

/// <summary>
/// Translates a query of PostgreSQL's catalog into an equivalent DuckDB query. The relations become a WITH clause and the functions are
/// expanded in place, so silos run an ordinary query.
/// </summary>
internal sealed class CatalogQuery(List<Token> tokens)
{
    private const int MaxDepth = 64;
    private const int MaxLength = 256 << 10;

    private readonly HashSet<string> _used = [];
    private int _at;

    /// <summary>Returns the translation, or null if the statement does not use the catalog.</summary>
    public static string? Rewrite(Statement statement)
    {
        var tokens = Token.Of(statement.Text).ToList();
        var takesFunctions = statement.Keyword == "select" && !tokens.Exists(token => token.Text == "from");
        var usesCatalog = Enumerable.Range(0, tokens.Count).Any(at => tokens[at] is { IsString: false, Value: var name }
            && (IsSchema(tokens, at) || IsOfSession(tokens, at) || (takesFunctions && IsFunction(name, tokens.At(at + 1)))
                || (name.StartsWith("pg_", StringComparison.Ordinal) && CatalogDefinitions.Has(name))));
        if (!usesCatalog)
            return null;

        CheckSize(statement.Text.Length, 0);
        return statement.Keyword is "select" or "with" or "from" or "table" or "("
            ? new CatalogQuery(tokens).Translate()
            : throw new PgException(
                SqlState.NotSupported, "Only SELECT can read pg_catalog, information_schema and session values such as current_user.");
    }

    private static bool IsSchema(List<Token> tokens, int at) =>
        tokens.At(at + 1) == "." && at + 2 < tokens.Count && tokens[at].Value is "pg_catalog" or "information_schema";

    /// <summary>DuckDB has most of these too, and would answer with its own user, database and schema.</summary>
    private static bool IsOfSession(List<Token> tokens, int at) => tokens.At(at - 1) is not ("." or "as")
        && (IsFunction(tokens.At(at), "")
            || (tokens.At(at), tokens.At(at + 1)) is ("current_database" or "current_schemas" or "pg_backend_pid", "("));

    private static bool IsFunction(string name, string next) => next == "("
        ? CatalogDefinitions.Has($"{name}()")
        : name is "current_user" or "current_role" or "session_user" or "current_schema" or "current_catalog";

    private static void CheckSize(int length, int depth)
    {
        if (length > MaxLength || depth > MaxDepth)
        {
            throw new PgException(
                SqlState.LimitExceeded, $"A query of the catalog can have {MaxLength:N0} characters and {MaxDepth} levels. Simplify it.");
        }
    }

    private string Translate()
    {
        var keywords = _at = tokens.At(0) != "with" ? 0 : tokens.At(1) == "recursive" ? 2 : 1;
        var query = string.Concat(ReadTerms(0));
        var relations = string.Join(", ", CatalogDefinitions.RelationsFor(_used));
        return keywords == 0
            ? relations.Length == 0 ? query : $"WITH {relations}\n{query}"
            : $"WITH {(keywords == 2 ? "RECURSIVE " : "")}{relations}{(relations.Length == 0 ? "" : ",")}\n{query}";
    }

    /// <summary>Translates up to a closing parenthesis. A qualified name, a call and a cast are one term each.</summary>
    private List<string> ReadTerms(int depth)
    {
        var (terms, length, isSelecting) = (new List<string>(), 0, false);
        while (_at < tokens.Count && (depth == 0 || tokens.At(_at) != ")"))
        {
            CheckSize(length, depth);
            var space = _at > 0 && tokens[_at - 1].End < tokens[_at].Start ? " " : "";
            var previous = terms.LastOrDefault("").Trim();
            var startsValue = tokens[_at].IsString || tokens[_at].IsParameter || tokens.At(_at) == "(";
            var term = ReadTerm(depth, out var function);
            isSelecting = term == "select" || (isSelecting && term != "from");
            if (previous is "~" or "!~" or "~*" or "!~*")
            {
                // DuckDB matches the whole string, and PostgreSQL any part of it.
                terms[^1] = $" {previous.TrimEnd('*')} ";
                term = $"('(?s{(previous[^1] == '*' ? "i" : "")}).*(?:' || {term} || ').*')";
            }
            else if (previous is "like" or "ilike" && startsValue && tokens.At(_at) is not ("escape" or "|"))
            {
                // Drivers escape the underscores of a name, and DuckDB has no default escape character.
                term += @" ESCAPE '\'";
            }
            else if (previous == "collate" && term.Trim('"') is "default" or "C")
            {
                terms[^1] = term = "";
            }
            else if (function is not null && isSelecting && previous is "select" or "," && tokens.At(_at) is "" or "," or "from" or ")")
            {
                term += $" AS \"{function}\"";
            }

            terms.Add(space + term);
            length += term.Length;
        }

        return terms;
    }

    private string ReadTerm(int depth, out string? function)
    {
        var term = tokens.At(_at) == "(" ? "" : ReadName();
        function = IsFunction(term, tokens.At(_at)) && tokens.At(_at - 2) != "as" ? term : null;
        var isCall = tokens.At(_at) == "(" && (term is "" or "cast" || function is not null
            || (char.IsLetter(term[0]) && tokens[_at - 1].End == tokens[_at].Start && term is not ("select" or "from" or "like")));
        List<string> inner = [];
        if (isCall)
        {
            _at++;
            inner = ReadTerms(depth + 1);
            if (tokens.At(_at++) != ")")
                throw new PgException(SqlState.SyntaxError, "A parenthesis is not closed.");
        }

        term = (term, inner) switch
        {
            _ when function is not null => Expand(function, Arguments(inner)),
            ("operator", [_, ..]) => string.Concat(inner),
            ("cast", [.. var value, " as", var type]) => Cast(string.Concat(value).Trim(), type.Trim(), isCall: true),
            ("json_build_object", _) when isCall => $"json_object({string.Concat(inner)})",
            _ => isCall ? $"{term}({string.Concat(inner)})" : term,
        };
        while (tokens.At(_at) == "::" && _at + 1 < tokens.Count)
        {
            _at++;
            term = Cast(term, ReadName(), isCall: false);
            CheckSize(term.Length, ++depth);
        }

        return term;
    }

    /// <summary>Reads a token or a qualified name, without the schema of a name that is defined here.</summary>
    private string ReadName()
    {
        if (IsSchema(tokens, _at))
        {
            var (schema, member) = (tokens[_at].Value, tokens[_at + 2].Value);
            _used.Add($"{schema}.{member}");
            _at += schema == "pg_catalog" || CatalogDefinitions.Has($"{schema}.{member}") || CatalogDefinitions.Has($"{member}()") ? 2 : 0;
        }

        var first = tokens[_at++];
        var parts = new List<string> { first.Text };
        for (; tokens.At(_at) == "." && tokens[_at].Start == tokens[_at - 1].End && _at + 1 < tokens.Count; _at += 2)
            parts.Add(tokens.At(_at + 1));

        _used.Add(first.IsString ? "" : first.Value);
        return string.Join('.', parts);
    }

    /// <summary>A regclass is both a name and an OID. Clients cast a constant to compare its OID, and a column to show its name.</summary>
    private string Cast(string value, string type, bool isCall) => type switch
    {
        "regclass" or "regtype" or "regnamespace" or "regproc" => Expand(value is ['\'' or '$', ..] ? $"{type}in" : $"{type}out", [value]),
        "name" => Cast(value, "text", isCall),
        _ => isCall ? $"cast({value} as {type})" : $"{value}::{type}",
    };

    private string Expand(string function, List<string> arguments)
    {
        _used.Add($"{function}()");
        var expanded = CatalogDefinitions.Expand(function, arguments);
        CheckSize(expanded.Length, 0);
        return expanded;
    }

    private static List<string> Arguments(List<string> terms)
    {
        var (arguments, start, brackets) = (new List<string>(), 0, 0);
        foreach (var (at, term) in terms.Append(",").Select(term => term.Trim()).Index())
        {
            brackets += term == "[" ? 1 : term.StartsWith(']') ? -1 : 0;
            if (term == "," && brackets == 0 && at > start)
            {
                arguments.Add(string.Concat(terms[start..at]));
                start = at + 1;
            }
        }

        return arguments;
    }
}
