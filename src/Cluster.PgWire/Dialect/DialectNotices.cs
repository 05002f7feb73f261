namespace Cluster.PgWire;

/// <summary>Finds the parts of a statement in DuckDB's SQL that may mean something else in PostgreSQL.</summary>
internal static class DialectNotices
{
    public static IEnumerable<string> For(Statement statement, List<Parameter> values, IReadOnlyList<PgColumn> columns)
    {
        var tokens = Tokens.Of(statement.Text).ToList();
        var hasBackslash = values.Select(value => value.Text).Append(statement.Text).Any(text => text?.Contains('\\') == true);
        var differences = tokens.Select((token, at) => (tokens.At(at - 1), token.Text, tokens.At(at + 1)) switch
        {
            (not "/", "/", not "/") or (_, "avg", "(") => "/ and avg give a double precision number, also for integers and numerics",
            (_, "like" or "ilike", _) when hasBackslash && tokens.At(at + 2) != "escape" => "LIKE has no default escape character",
            (_, "~" or "!~", _) => "~ must match the whole string",
            (not "", "desc", not "nulls") => "NULLs sort last also with DESC",
            (not "", "numeric" or "decimal", not "(") => "numeric without a precision has three decimal places",
            (_, "float", not "(") => "float has four bytes",
            (_, "round", "(") => "round takes a double's half away from zero",
            ("(", "second" or "'second'", _) => "the seconds of a time have no fraction",
            _ => null,
        }).Append(columns.Any(column => column.Name.Contains('(')) ? "a column without AS is named by its text" : null);
        return differences.OfType<string>().Select(difference =>
            $"In DuckDB's SQL, {difference}. For PostgreSQL's meaning, connect to the database {Translator.Database}.");
    }
}
