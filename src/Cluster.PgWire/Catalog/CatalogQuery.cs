namespace Cluster.PgWire;

/// <summary>
/// Translates a query of PostgreSQL's catalog into an equivalent DuckDB query. The relations become a WITH clause and the functions are
/// expanded in place, so silos run an ordinary query.
/// </summary>
internal sealed class CatalogQuery(List<SqlToken> tokens, bool isPostgres)
{
    private const int MaxDepth = 64;
    private const int MaxLength = 256 << 10;

    private readonly HashSet<string> _used = [];
    private int _at;

    public static bool Applies(Statement statement)
    {
        var tokens = Tokens.Of(statement.Text).ToList();
        var takesFunctions = statement.Keyword == "select" && !tokens.Exists(token => token.Text == "from");
        return Enumerable.Range(0, tokens.Count).Any(at => tokens[at] is { IsString: false, Value: var name }
            && (IsSchema(tokens, at) || IsOfSession(tokens, at) || NamesCatalogObject(name, at)));

        bool NamesCatalogObject(string name, int at) => (takesFunctions && IsFunction(name, tokens.At(at + 1))) || IsRelation(name);

        static bool IsRelation(string name) =>
            name.StartsWith("pg_", StringComparison.Ordinal) && (CatalogDefinitions.Has(name) || IsRelationCall(name));
    }

    /// <summary>Corrects the columns of a query of the catalog. asyncpg would look up the type integer[] without end.</summary>
    public static IReadOnlyList<PgColumn> Adapt(Statement statement, IReadOnlyList<PgColumn> columns, bool isPostgres) =>
        !Applies(statement) ? columns : [.. columns.Select(column => column switch
        {
            { Name: "attrtypoids", Type.Name: "_int4" } => column with { Type = PgType.Named("oid")!.ToArray() },
            _ when isPostgres && column.Name.Split('(') is [[_, ..] call, _, ..] && !statement.Text.Contains($"\"{column.Name}\"") =>
                column with { Name = call == "count_star" ? "count" : call },
            _ => column,
        })];

    /// <summary>Returns the translation, or null if the statement does not use the catalog.</summary>
    public static string? Rewrite(Statement statement, bool isPostgres = false)
    {
        if (!Applies(statement))
            return null;

        CheckSize(statement.Text.Length, 0);
        return statement.Keyword is "select" or "with" or "from" or "table" or "("
            ? new CatalogQuery([.. Tokens.Of(statement.Text)], isPostgres).Translate()
            : throw new PgException(
                SqlState.NotSupported, "Only SELECT can read pg_catalog, information_schema and session values such as current_user.");
    }

    private static bool IsRelationCall(string name) => name is "pg_get_keywords" or "pg_show_all_settings";

    private static bool IsSchema(List<SqlToken> tokens, int at) =>
        tokens.At(at + 1) == "." && at + 2 < tokens.Count && tokens[at].Value is "pg_catalog" or "information_schema";

    /// <summary>DuckDB has most of these too, and would answer with its own user, database and schema.</summary>
    private static bool IsOfSession(List<SqlToken> tokens, int at) => tokens.At(at - 1) is not ("." or "as")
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
            else if (previous == "=" && term.Split('(', '.') is ["any", _, "indkey)"])
            {
                // DuckDB takes ANY for a subquery, which the condition of an outer join cannot have. SQLAlchemy 1.4 puts one there.
                (terms[^1], term) = (" in ", term["any(".Length..^1]);
            }
            else if (previous == "collate" && term.Trim('"') is "default" or "C")
            {
                terms[^1] = term = "";
            }
            else if (function is not null && isSelecting && previous is "select" or "," && tokens.At(_at) is "" or "," or "from" or ")")
            {
                term += $" AS \"{function}\"";
            }
            else if (!isSelecting && previous is "from" or "," or "join" && term.Split('(')[0] is "generate_series" or "string_to_array")
            {
                term = AsTable(term);
            }
            else if (term == "0" && terms.TakeLast(3).Any(before => before.Trim().Split('.')[^1] is "typreceive" or "typsend"))
            {
                // A function's OID is its name here, because clients read it as both.
                term = "'0'";
            }
            else if (isPostgres)
            {
                var lacksNullOrder = term == "desc" && previous != "as" && tokens.At(_at) != "nulls";
                term = term == "/" ? "//" : lacksNullOrder ? "desc nulls first" : term;
            }

            terms.Add(space + term);
            length += term.Length;
        }

        return terms;
    }

    /// <summary>In PostgreSQL, any function can stand in FROM, and its alias also names its column.</summary>
    private string AsTable(string call)
    {
        var at = tokens.At(_at) == "as" ? _at + 1 : _at;
        if (!new DialectReader(tokens.At(at)).SeesName || tokens.At(at + 1) == "(")
            return call;

        _at = at + 1;
        return $"{(call.StartsWith("generate", StringComparison.Ordinal) ? call : $"(SELECT {call})")} AS {tokens.At(at)}({tokens.At(at)})";
    }

    private string ReadTerm(int depth, out string? function)
    {
        var isArray = tokens.At(_at) is ['\'', '{', ..]
            && ((tokens.At(_at - 2), tokens.At(_at - 1)) is ("any" or "all", "(")
                || (tokens.At(_at + 1), tokens.At(_at + 3)) is ("::", "["));

        // A column that is cast to regtype gives a name, so a constant that is compared with it must give one too.
        var isBesideName = tokens[_at].IsString && tokens.At(_at - 1) is "=" or ">"
            && tokens.At(_at - (tokens.At(_at - 2) is "!" or "<" ? 3 : 2)) == "regtype";
        var term = isArray ? $"[{Term.List(TextFormat.ReadArray(tokens[_at++].Value).Select(Term.Untyped))}]"
            : tokens.At(_at) == "(" ? ""
            : ReadName();
        function = IsFunction(term, tokens.At(_at)) && tokens.At(_at - 2) != "as" ? term : null;
        var isCall = tokens.At(_at) == "(" && (term is "" or "cast" || function is not null || IsNameBeforeParenthesis(term));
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
            ("format", [var pattern, ..]) when pattern.Contains('%') => $"printf({string.Concat(inner)})",
            ("json_build_object", _) when isCall => $"json_object({string.Concat(inner)})",
            _ => isCall ? $"{term}({string.Concat(inner)})" : term,
        };
        while (tokens.At(_at) == "::" && _at + 1 < tokens.Count)
        {
            _at++;
            var type = ReadName();
            var isList = (type, tokens.At(_at), tokens.At(_at + 1)) is ("regtype", "[", "]");
            _at += isList ? 2 : 0;
            term = isList ? Expand("regtypesout", [term])
                : isBesideName && type == "regtype" ? Expand("regtypename", [term])
                : Cast(term, type, isCall: false);
            CheckSize(term.Length, ++depth);
        }

        return term;
    }

    /// <summary>Whether the term that was just read is a name with no space between it and the next token.</summary>
    private bool IsNameBeforeParenthesis(string term) =>
        char.IsLetter(term[0]) && tokens[_at - 1].End == tokens[_at].Start && term is not ("select" or "from" or "like");

    /// <summary>Reads a token or a qualified name, without the schema of a name that is defined here.</summary>
    private string ReadName()
    {
        if (tokens[_at].Value == Translator.Database && tokens.At(_at + 1) == "." && IsSchema(tokens, _at + 2))
            _at += 2;

        if (IsSchema(tokens, _at))
        {
            var (schema, member) = (tokens[_at].Value, tokens[_at + 2].Value);
            _used.Add($"{schema}.{member}");
            if (schema == "pg_catalog" || CatalogDefinitions.Has($"{schema}.{member}") || CatalogDefinitions.Has($"{member}()"))
                _at += 2;
        }

        var first = tokens[_at++];

        // pgAdmin has an alias that DuckDB reserves.
        var parts = new List<string> { first.Text == "at" && tokens.At(_at) is not ("time" or "(") ? "\"at\"" : first.Text };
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
