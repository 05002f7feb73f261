namespace Cluster.PgWire;

/// <summary>The operators of json and jsonb, which the query worker's function <c>pg_json</c> applies.</summary>
internal static class Documents
{
    public static bool AreIn(Term value) => value.Type?.DuckName == "JSON";

    /// <summary>A struct or a map of DuckDB counts as json too.</summary>
    public static string Call(string operation, Term document, string argument = "''") =>
        $"pg_json('{operation}', {TextOf(document)}, {argument})";

    /// <summary>Applies <c>-&gt;</c>, or <c>-&gt;&gt;</c> if the result is to be text.</summary>
    public static Term Part(Term document, Term key, bool asText)
    {
        var part = Casts.IsInteger(key.Type)
            ? Call($"{document.TypeName} item", document, Casts.Convert(key, PgType.Text).Sql)
            : Call("field", document, Casts.Implicit(key, PgType.Text).Sql);
        return asText ? new($"pg_json('text', {part}, '')", PgType.Text) : document.Like($"CAST({part} AS JSON)");
    }

    /// <summary>Applies <c>@&gt;</c>. A table's column of jsonb is json here, so that type has the operator too.</summary>
    public static Term Contains(Term whole, Term part)
    {
        return new($"CAST({Call("contains", Typed(whole), TextOf(Typed(part)))} AS BOOLEAN)", PgType.Bool);

        static Term Typed(Term value) => AreIn(value) ? value : Casts.Implicit(value, PgType.Named("jsonb")!);
    }

    private static string TextOf(Term document) =>
        document.Original is null ? $"CAST(CAST({document.Sql} AS JSON) AS VARCHAR)" : CopiedTypes.TextOf(document);
}
