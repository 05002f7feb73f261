using Cluster.Shared;
using Cluster.Sql.Protocol;

namespace Cluster.Silo.Sql.Statements;

/// <summary>Splits the statements that change rows into their clauses.</summary>
internal sealed class ChangeParser(StatementReader reader, string with)
{
    /// <summary>Returns null for any other statement.</summary>
    public RowChange? Parse()
    {
        var change = reader.Take("INSERT") ? Insert()
            : reader.Take("DELETE") ? Delete()
            : reader.Take("UPDATE") ? Update()
            : reader.Take("MERGE") ? Merge()
            : reader.Take("TRUNCATE", "TABLE") || reader.Take("TRUNCATE")
                ? new("TRUNCATE TABLE", reader.TableName(), [new(ChangeAction.Delete, null)])
            : null;
        return change is null ? null
            : reader.Sees("RETURNING") || reader.Sees("ON", "CONFLICT")
                ? throw reader.Error("RETURNING and ON CONFLICT are not supported. To update or insert by a key, use MERGE.")
            : change with { With = with.Length == 0 ? "" : reader.Query(with).Text };
    }

    /// <summary>The last name outside parentheses, or the stem of a file's name.</summary>
    private static string AliasOf(string source)
    {
        var (alias, depth) = ("source", 0);
        foreach (var token in SqlToken.Read(source))
        {
            depth += token.Is("(") ? 1 : token.Is(")") ? -1 : 0;
            if (depth == 0 && token.Kind is SqlTokenKind.Word or SqlTokenKind.QuotedName && !token.Is("AT"))
                alias = token.Text;
            else if (depth == 0 && token.Kind == SqlTokenKind.Literal)
                alias = SqlText.Identifier(Path.GetFileName(token.Text.Trim('\'', '/')).Split('.')[0]);
        }

        return alias;
    }

    private RowChange Insert()
    {
        if (reader.Sees("OR"))
            throw reader.Error("INSERT OR ... is not supported. To update or insert by a key, use MERGE.");

        var overwrites = reader.Take("OVERWRITE", "TABLE") || reader.Take("OVERWRITE");
        if (!overwrites)
            reader.Expect("INTO");

        var name = reader.TableName();
        if (reader.Sees("PARTITION"))
            throw reader.Error($"PARTITION is not supported. To replace one, use INSERT INTO {name} REPLACE WHERE day = ... SELECT ...");

        var byName = !reader.Take("BY", "POSITION") && reader.Take("BY", "NAME");

        // A query can begin with a parenthesis, too.
        var listsColumns = !byName && reader.Sees("(") && reader.Peek(2).Text is "," or ")";
        var names = listsColumns ? reader.Names() : [];
        var replaced = !overwrites && reader.Take("REPLACE", "WHERE") ? Expression("SELECT", "FROM", "VALUES", "WITH") : null;
        var matching = byName ? ColumnMatching.ByName
            : reader.Sees("VALUES") || reader.Sees("(", "VALUES") ? ColumnMatching.Values
            : ColumnMatching.ByPosition;
        var rows = reader.Until(() => reader.Sees("RETURNING") || reader.Sees("ON", "CONFLICT"));

        // A query can have only one WITH clause of its own.
        var isNested = SqlToken.Read(rows).FirstOrDefault(token => !token.Is("(")).Is("WITH");
        if (with.Length > 0 && rows.Length > 0)
            rows = isNested ? $"{with}\nFROM (\n{rows}\n)" : $"{with}\n{rows}";
        var query = reader.Query(rows);
        return new("INSERT", name, overwrites || replaced is not null ? [new(ChangeAction.Delete, replaced)] : [])
        {
            Insert = new(query, new QueryOutput { Names = names, Matching = matching }),
        };
    }

    private RowChange Delete()
    {
        reader.Expect("FROM");
        return Target("DELETE") with
        {
            Source = reader.Take("USING") ? Expression("WHERE") : null,
            Clauses = [new(ChangeAction.Delete, Where())],
        };
    }

    private RowChange Update()
    {
        var change = Target("UPDATE");
        reader.Expect("SET");
        var clause = Assignments(change);
        return change with { Source = reader.Take("FROM") ? Expression("WHERE") : null, Clauses = [clause with { Condition = Where() }] };
    }

    private RowChange Merge()
    {
        reader.Expect("INTO");
        var change = Target("MERGE");
        reader.Expect("USING");
        var source = Expression("ON", "USING", "JOIN", "WHEN", ",");
        var on = reader.Take("ON") ? $"ON (\n{Expression("WHEN")}\n)"
            : reader.Take("USING") ? $"USING ({string.Join(", ", reader.Names().Select(SqlText.Identifier))})"
            : throw reader.Expected("ON or USING after one table, file or subquery");
        var clauses = new List<ChangeClause>();
        do
        {
            reader.Expect("WHEN");
            var match = reader.Take("MATCHED") ? MatchKind.Matched
                : reader.Take("NOT", "MATCHED", "BY", "SOURCE") ? MatchKind.OnlyInTarget
                : reader.Take("NOT", "MATCHED", "BY", "TARGET") || reader.Take("NOT", "MATCHED") ? MatchKind.OnlyInSource
                : throw reader.Expected("MATCHED or NOT MATCHED");
            if (clauses.Exists(earlier => earlier.Match == match && earlier.Condition is null))
                throw reader.Error("An earlier WHEN without a condition takes all rows of this one. Put that one last.");

            var condition = reader.Take("AND") ? Expression("THEN") : null;
            reader.Expect("THEN");
            clauses.Add(Action(change, match) with { Match = match, Condition = condition });
        }
        while (reader.Sees("WHEN"));
        return change with { Source = source, Join = (AliasOf(source), on), Clauses = clauses };
    }

    private ChangeClause Action(RowChange change, MatchKind match)
    {
        if (reader.Take("DO", "NOTHING"))
            return new(ChangeAction.Nothing, null);

        if (match != MatchKind.OnlyInSource)
        {
            if (reader.Take("DELETE"))
                return new(ChangeAction.Delete, null);
            if (!reader.Take("UPDATE"))
                throw reader.Expected("UPDATE, DELETE or DO NOTHING");
            var setsAllColumns = reader.Take("SET", "*") || reader.Take("BY", "NAME") || !reader.Take("SET");
            return setsAllColumns ? new(ChangeAction.Update, null) : Assignments(change);
        }

        reader.Expect("INSERT");
        var takesAllColumns = reader.Take("*") || reader.Take("BY", "NAME");
        if (takesAllColumns || !(reader.Sees("(") || reader.Sees("VALUES")))
            return new(ChangeAction.Insert, null);

        var (columns, values) = (reader.Sees("(") ? reader.Names() : [], new List<string>());
        reader.Expect("VALUES");
        reader.Expect("(");
        do
            values.Add(Expression(",", ")"));
        while (reader.Take(","));
        reader.Expect(")");
        return new(ChangeAction.Insert, null) { Columns = columns, Values = values };
    }

    private RowChange Target(string command)
    {
        var name = reader.TableName();

        // A last word is more likely the stump of a condition than an alias, and DELETE would then remove every row.
        var hasAlias = reader.Take("AS") || (reader.Next.Kind is SqlTokenKind.Word or SqlTokenKind.QuotedName
            && reader.Next.Text.ToUpperInvariant() is not ("WHERE" or "USING" or "SET" or "RETURNING") && reader.Peek(1).Text.Length > 0);
        return new(command, name, []) { Alias = hasAlias ? reader.Name() : name };
    }

    private ChangeClause Assignments(RowChange change)
    {
        var (columns, values) = (new List<string>(), new List<string>());
        do
        {
            var name = reader.Name();
            columns.Add(SqlText.IsSameName(name, change.Alias) && reader.Take(".") ? reader.Name() : name);
            reader.Expect("=");
            values.Add(Expression(",", "FROM", "WHERE", "WHEN"));
        }
        while (reader.Take(","));
        return new(ChangeAction.Update, null) { Columns = columns, Values = values };
    }

    private string? Where() => reader.Take("WHERE") ? Expression() : null;

    /// <summary>Reads up to the first of some words that is not part of an expression.</summary>
    private string Expression(params string[] ends)
    {
        var depth = 0;
        var text = reader.Until(() =>
        {
            var isFieldName = reader.Peek(-1).Is(".") && reader.Peek(-1).End == reader.Next.Start && reader.Next.Kind == SqlTokenKind.Word;
            var isInside = reader.Peek(-1).Is("DISTINCT") || reader.Sees("WITH", "TIME", "ZONE") || isFieldName;
            var word = isInside ? "" : reader.Next.Text.ToUpperInvariant();
            depth += word is "[" or "{" or "CASE" ? 1 : word is "]" or "}" or "END" ? -1 : 0;
            return depth == 0 && (word == "RETURNING" || ends.Contains(word));
        });
        return text.Length > 0 ? reader.Query(text).Text : throw reader.Expected("an expression");
    }
}
