namespace Cluster.PgWire;

/// <summary>The features of PostgreSQL that Cluster has in no database.</summary>
internal static class Absent
{
    public const string IndexNotice = "No index was created, because Cluster has none. Queries skip files by their statistics.";

    public static PgException Schemas => Refusal("schemas other than public", "Put a prefix into the table's name.");

    /// <summary>Returns the table of a CREATE INDEX, in quotes, or null for another statement.</summary>
    public static string? IndexedTable(Statement statement)
    {
        var reader = new DialectReader(statement.Keyword == "create" ? statement.Text : "");
        if (reader.Take("create", "unique", "index"))
            throw Refusal("unique indexes", "To keep a key unique, write with MERGE.");

        if (!reader.Take("create", "index"))
            return null;

        reader.SkipTo("on");
        _ = reader.Take("on", "only") || reader.Take("on");
        var table = reader.TableName();
        return reader.Next == "." ? throw Schemas : SqlText.Identifier(table);
    }

    /// <summary>Returns a better error if the translator advises the database cluster for a statement that fails there too.</summary>
    public static PgException? Explain(Statement statement, PgException error)
    {
        if (!Says(Translator.Advice))
            return null;

        var tokens = Tokens.Of(statement.Text).ToList();
        var words = tokens.Select(token => token.Text).Where(word => word is not ("or" or "replace" or "global" or "local")).ToList();
        var pairs = tokens.Select((token, at) => (First: token.Value, Second: tokens.At(at + 1))).ToList();
        return words switch
        {
            ["create", "temp" or "temporary", ..] => Refusal("temporary tables or views", "Use WITH, or create a table and drop it later."),
            ["create" or "alter", "schema", ..] => Schemas,
            ["create" or "alter", not ("table" or "view"), ..] or ["alter", "view", ..] =>
                Refusal($"{words[0]} {words[1]}".ToUpperInvariant(), "It has only tables, views and streams."),
            ["grant" or "revoke", ..] => Refusal("GRANT or REVOKE", "The roles of the dashboard's users decide who may run SQL."),
            ["comment" or "analyze" or "reindex" or "refresh" or "call" or "do", ..] =>
                Refusal(words[0].ToUpperInvariant(), "Leave the statement out."),
            _ when words.Contains("returning") || pairs.Contains(("on", "conflict")) =>
                Refusal("RETURNING or ON CONFLICT", "To update or insert by a key, use MERGE."),
            _ when Says("syntax at . ") || pairs.Exists(IsOtherSchema) => Schemas,
            _ when words.Exists(word => word is "serial" or "bigserial" or "smallserial" && Says($"the type {word}.")) =>
                Refusal("sequences", "Use an integer column, and give its values."),
            _ => null,
        };

        bool Says(string phrase) => error.Message.Contains(phrase, StringComparison.Ordinal);

        bool IsOtherSchema((string First, string Second) pair) =>
            pair is (not ("pg_catalog" or "information_schema"), ".") && Says($"support {pair.First} in this statement");
    }

    private static PgException Refusal(string what, string remedy) => new(SqlState.NotSupported, $"Cluster has no {what}. {remedy}");
}
