using Cluster.Shared;
using Cluster.Silo.Sql.Inputs;
using Cluster.Silo.Tables;
using Cluster.Sql;
using Cluster.Sql.Protocol;
using static Cluster.Sql.Protocol.SqlText;

namespace Cluster.Silo.Sql.Statements;

/// <summary>
/// Expresses a statement as queries. The first lists its changes: a row's position, the number of its clause, and the assigned values.
/// Only that query has the user's expressions, so the others can be repeated on any silo with the same result.
/// </summary>
internal sealed class ChangeQueries
{
    /// <summary>The name under which the later queries read the changes.</summary>
    public const string Changes = "cluster_changes";

    private const string Position = $"\"{PinnedTable.Position}\"";
    private const string Clause = "\"cluster clause\"";
    private const string Source = "\"cluster source\"";

    /// <summary>The number of every clause that deletes.</summary>
    private const int Deletion = 0;

    private readonly RowChange _change;
    private readonly TableSchema _table;
    private readonly List<(int Clause, TableColumn Column, string Stored, string Value)> _assignments = [];

    /// <exception cref="SqlFailedException">The statement does not fit the table.</exception>
    public ChangeQueries(RowChange change, TableSchema table)
    {
        (_change, _table) = (change, table);
        foreach (var (index, clause) in change.Clauses.Index().Where(clause => clause.Item.Action >= ChangeAction.Update))
            AddAssignments(index + 1, clause);

        CheckExpressions();
        Schema = new(
            [
                new(PinnedTable.Position, "long"), new(Clause.Trim('"'), "integer"),
                .. _assignments.Select(assignment => assignment.Column with { Name = assignment.Stored, IsNullable = true }),
            ],
            []);
    }

    /// <summary>For each file: its number, its changed rows, its deleted rows, and whether a row has several outcomes.</summary>
    public static string Summary => $"""
        SELECT {Position} >> {PinnedTable.RowBits}, count(*), count(*) FILTER (last = {Deletion}), bool_or(uses > 1 AND last > {Deletion})
        FROM (SELECT {Position}, count(*) AS uses, max({Clause}) AS last FROM {Changes} WHERE {Position} >= 0 GROUP BY 1)
        GROUP BY 1 ORDER BY 1
        """;

    /// <summary>The columns of the changes. A new row has no position.</summary>
    public TableSchema Schema { get; }

    private string Target => $"{ChangeTarget.Name} AS {Identifier(_change.Alias)}";

    public string ListChanges()
    {
        var with = _change.Join is null
            ? _change.With
            : $"{(_change.With is "" ? "WITH" : $"{_change.With},")} {Source} AS MATERIALIZED (SELECT * FROM\n{_change.Source}\n)";
        var selects = _change.Clauses.Select((clause, index) => Select(clause, index + 1));

        // In the order of positions, a silo that rewrites a file can skip the changes of the others.
        return $"{with}\n{string.Join("\nUNION ALL BY NAME\n", selects)}{(_change.Source is null ? "" : " ORDER BY 1")}";
    }

    /// <summary>Counts the rows that fail the condition of REPLACE WHERE.</summary>
    public string CountOutside() => $"{_change.With}\nSELECT count(*) FROM {Target} WHERE (\n{_change.Clauses[0].Condition}\n) IS NOT TRUE";

    /// <summary>The rows of some files after the changes at a range of positions.</summary>
    public string Rewrite(long from, long to) => $"""
        SELECT {Values(ChangeAction.Update, column => $"t.{Identifier(column.Name)}")}
        FROM {ChangeTarget.Name} t LEFT JOIN (SELECT * FROM {Changes} WHERE {Position} >= {from} AND {Position} < {to}) c USING ({Position})
        WHERE c.{Clause} IS DISTINCT FROM {Deletion}
        """;

    public string NewRows() =>
        $"SELECT {Values(ChangeAction.Insert, column => $"NULL::{column.QueryType}")} FROM {Changes} c WHERE {Position} IS NULL";

    private string Values(ChangeAction action, Func<TableColumn, string> otherwise) => string.Join(", ",
        from column in _table.Columns
        let cases = string.Concat(_assignments.Where(one => one.Column == column && _change.Clauses[one.Clause - 1].Action == action)
            .Select(one => $"WHEN {one.Clause} THEN c.{Identifier(one.Stored)} "))
        select $"{(cases is "" ? otherwise(column) : $"CASE c.{Clause} {cases}ELSE {otherwise(column)} END")} "
            + $"AS {Identifier(column.Name)}");

    /// <summary>Each expression has lines of its own, so that an error quotes only the user's text.</summary>
    private string Select(ChangeClause clause, int number)
    {
        var from = (_change.Join, clause.Match) switch
        {
            (null, _) => _change.Source is null ? Target : $"{Target},\n{_change.Source}\n",
            (var (alias, on), MatchKind.Matched) => $"{Target} JOIN {Source} AS {alias} {on}",
            (var (alias, on), MatchKind.OnlyInTarget) => $"{Target} ANTI JOIN {Source} AS {alias} {on}",
            (var (alias, on), _) => $"{Source} AS {alias} ANTI JOIN {Target} {on}",
        };
        var conditions = _change.Clauses.Take(number - 1).Where(earlier => earlier.Match == clause.Match)
            .Select(earlier => $"(\n{earlier.Condition}\n) IS NOT TRUE")
            .Append(clause.Action == ChangeAction.Nothing ? "false" : $"(\n{clause.Condition ?? "true"}\n)");
        var values = _assignments.Index().Where(one => one.Item.Clause == number)
            .Select(one => $", (\n{one.Item.Value}\n) AS \"cluster value {one.Index}\"");
        return $"SELECT {(clause.Match == MatchKind.OnlyInSource ? $"NULL::BIGINT AS {Position}" : Position)}, "
            + $"{(clause.Action == ChangeAction.Delete ? Deletion : number)} AS {Clause}{string.Concat(values)} "
            + $"FROM {from} WHERE {string.Join(" AND ", conditions)}";
    }

    private void AddAssignments(int number, ChangeClause clause)
    {
        var columns = clause.Columns.Count == 0 ? _table.Columns : [.. clause.Columns.Select(name => _table.Find(name)
            ?? throw new SqlFailedException(
                $"The table has no column {name}. Its columns are {string.Join(", ", _table.Columns.Select(column => column.Name))}."))];
        if (columns.Distinct().Count() < columns.Count || (clause.Values.Count > 0 && clause.Values.Count != columns.Count))
            throw new SqlFailedException($"Give one value for each of {string.Join(", ", columns.Distinct().Select(one => one.Name))}.");

        foreach (var (index, column) in columns.Index())
        {
            var value = clause.Values.Count == 0 ? $"{_change.Join!.Value.Alias}.{Identifier(column.Name)}" : clause.Values[index];

            // Errors about converted values show the stored name.
            var stored = _assignments.Exists(earlier => earlier.Column == column) ? $"{column.Name} (in WHEN {number})" : column.Name;
            value = value.ToUpperInvariant() is "NULL" or "DEFAULT" ? $"NULL::{column.QueryType}" : value;
            _assignments.Add((number, column, stored, value));
        }
    }

    private void CheckExpressions()
    {
        var conditions = string.Join(" AND ", _change.Clauses.Select(clause => clause.Condition).Append(_change.Join?.On));
        if (_change.Clauses.Count > 1 && SqlToken.Read(conditions).Zip(SqlToken.Read(conditions).Skip(1)).Any(pair => pair.Second.Is("(")
            && pair.First.Text.ToUpperInvariant() is "RANDOM" or "UUID" or "UUIDV4" or "UUIDV7" or "GEN_RANDOM_UUID"))
        {
            throw new SqlFailedException("MERGE tests its conditions once for each WHEN. Compute random values in its source instead.");
        }

        // These would include the column of positions.
        var tokens = SqlToken.Read($"({string.Join(" AND ", _assignments.Select(one => one.Value).Append(conditions))}))").ToList();
        for (var at = 1; at + 2 < tokens.Count; at++)
        {
            var isRow = IsSameName(tokens[at].Text.Trim('"'), _change.Alias) && _table.Find(_change.Alias) is null
                && tokens[at - 1].Text.ToUpperInvariant() is "(" or "=" or ">" or "AND" or "OR" or "NOT"
                && (tokens[at + 1].Is(".") ? tokens[at + 2].Is("*") : !tokens[at + 1].Is("("));
            if (isRow || (tokens[at].Is("COLUMNS") && tokens[at + 1].Is("(")))
                throw new SqlFailedException($"{_change.Command} cannot use COLUMNS(...) or a whole row as a value. Name the columns.");
        }
    }
}
