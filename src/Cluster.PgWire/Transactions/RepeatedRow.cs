namespace Cluster.PgWire;

/// <summary>
/// An INSERT of one row that has only parameters. A driver runs it once for each row of a table, and a block then converts the values
/// without translating the statement again.
/// </summary>
/// <param name="Values">For each value: its parameter, the type of its cast if it has one, and its column.</param>
internal sealed record RepeatedRow(List<(int Parameter, PgType? Cast, Term Column)> Values)
{
    /// <summary>The statement. Some drivers parse it again for each row.</summary>
    public string? Text { get; init; }

    /// <summary>The columns of the staged table for which the statement was translated.</summary>
    public List<(string Name, string Type)>? Columns { get; init; }

    /// <summary>Returns an expression for each of <see cref="Columns"/>.</summary>
    public List<string> Convert(List<PgType?> types, List<Parameter> parameters) => Columns!.ConvertAll(stored =>
    {
        if (Values.Find(value => value.Column.Name == stored.Name) is not (var index, var cast, { } column))
            return "NULL";

        var given = Translator.ValueOf(index, types, parameters);
        return Casts.Assign(cast is null ? given : Casts.Convert(given, cast), column).Sql;
    });
}
