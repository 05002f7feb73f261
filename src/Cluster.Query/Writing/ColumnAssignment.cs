using Cluster.Sql.Protocol;

namespace Cluster.Query;

/// <summary>A column of a table, with the column of the query that fills it. Without one, it is NULL.</summary>
internal sealed record ColumnAssignment(TargetColumn Target, ResultColumn? Source)
{
    /// <summary>The item of a select list that gives the table's column.</summary>
    public string Sql(bool isNewTable)
    {
        var value = Source is null ? "NULL" : SqlText.Identifier(Source.Name);
        value = Source is null || isNewTable ? $"CAST({value} AS {Target.Type})" : new ImplicitCast(Target).Of(value, Source.Type);
        value = Target.Declared is null ? value : $"CAST({value} AS {Target.Type})";
        var refusal = SqlText.Quoted($"The column {Target.Name} is NOT NULL, but a row has no value for it.");
        return $"{(Target.IsNullable ? value : $"coalesce({value}, error({refusal}))")} AS {SqlText.Identifier(Target.Name)}";
    }

    public static List<ColumnAssignment> ForNewTable(IReadOnlyList<ResultColumn> given, QueryOutput output, List<string> warnings)
    {
        var names = output.Names.Count > 0 ? output.Names : [.. given.Select(column => column.Name)];
        return names.Count == given.Count
            ? [.. given.Zip(names, (column, name) =>
                new ColumnAssignment(StoredTypes.InTable(column with { Name = name }, warnings), column))]
            : throw WrongCount(names, $"{given.Count}");
    }

    public static List<ColumnAssignment> ForInsert(IReadOnlyList<ResultColumn> given, QueryOutput output)
    {
        if (output.Matching == ColumnMatching.KnownNames)
            given = [.. given.IntersectBy(output.Into.Select(known => known.Name), known => known.Name, StringComparer.OrdinalIgnoreCase)];

        var targets = output.Matching is ColumnMatching.ByName or ColumnMatching.KnownNames
            ? Find(output.Into, given.Select(column => column.Name))
            : Listed(output);

        // A table that 0.3.0 created has an empty column, such as column2, for each separator at the end of its CSV file's lines.
        var hasUnnamedRest = targets.Count > given.Count && targets.Index().All(target => target.Index < given.Count
            ? IsNamed(target.Item, given[target.Index].Name)
            : IsNamed(target.Item, $"column{target.Index}") || IsNamed(target.Item, $"column0{target.Index}"));
        if (targets.Count != given.Count && !hasUnnamedRest)
            throw WrongCount(targets.Select(column => column.Name), $"{given.Count}");

        var sources = targets.Zip(given).ToDictionary();
        var columns = output.Into.Select(column => new ColumnAssignment(column, sources.GetValueOrDefault(column))).ToList();
        if (output.Names.Count == 0 && targets.Zip(given).Any(pair => !IsNamed(pair.First, pair.Second.Name))
            && targets.TrueForAll(target => given.Any(column => IsNamed(target, column.Name))))
        {
            throw new QueryException(
                "The query has the table's columns in another order, and INSERT assigns them by position. "
                + "Write INSERT INTO ... BY NAME, or list the table's columns in the order that you mean.");
        }

        return columns;
    }

    /// <summary>The columns that an INSERT fills by position.</summary>
    public static List<TargetColumn> Listed(QueryOutput output) =>
        output.Names.Count > 0 ? Find(output.Into, output.Names) : [.. output.Into];

    /// <exception cref="QueryException">A name is not that of a column.</exception>
    public static List<TargetColumn> Find(IReadOnlyList<TargetColumn> columns, IEnumerable<string> names) =>
    [
        .. names.Select(name => columns.FirstOrDefault(column => IsNamed(column, name)) ?? throw new QueryException(
            $"The table has no column {name}. Its columns are {string.Join(", ", columns.Select(column => column.Name))}.")),
    ];

    public static QueryException WrongCount(IEnumerable<string> names, string given) =>
        new($"The statement fills the columns ({string.Join(", ", names)}), but its rows have {given} values. "
            + "Give one value for each column, or list the columns after the table's name.");

    private static bool IsNamed(TargetColumn column, string name) => column.Name.Equals(name, StringComparison.OrdinalIgnoreCase);
}
