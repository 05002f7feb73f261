using System.Globalization;
using Cluster.Shared;
using Cluster.Sql;
using Cluster.Sql.Protocol;

namespace Cluster.Silo.Sql.Statements;

/// <summary>Parses a writing statement except for its query. DuckDB returns parse trees only for queries.</summary>
internal static class StatementParser
{
    private const int MaxRetentionHours = 1_000_000;

    private static readonly string[] Constraints =
        ["PRIMARY", "UNIQUE", "CHECK", "FOREIGN", "REFERENCES", "CONSTRAINT", "DEFAULT", "GENERATED", "AS", "COLLATE", "COMMENT"];

    /// <exception cref="SqlFailedException">The statement is malformed or not supported.</exception>
    public static Statement Parse(SqlQuestion question)
    {
        var reader = new StatementReader(question);
        if (reader.Next.Text.ToUpperInvariant() is ("CREATE" or "ALTER" or "DROP") and var verb
            && (reader.Sees(verb, "STREAM") || reader.Sees("CREATE", "OR", "REPLACE", "STREAM")))
        {
            return new StreamStatement(verb);
        }

        var start = SqlToken.Verb(question.Text).Start;
        var with = reader.Until(() => reader.Next.Start >= start);
        Statement statement = new ChangeParser(reader, with).Parse() is { } change ? change
            : with.Length > 0 ? throw Unknown(reader, "INSERT, UPDATE, DELETE or MERGE after WITH")
            : reader.Take("ALTER") ? Alter(reader)
            : reader.Take("RESTORE", "TABLE") || reader.Take("RESTORE") ? Restore(reader)
            : reader.Take("CREATE") ? Create(reader)
            : reader.Take("DROP") ? Drop(reader)
            : reader.Take("COPY") ? CopyParser.Parse(reader)
            : reader.Take("OPTIMIZE") ? new OptimizeTable(reader.TableName())
            : reader.Take("VACUUM") ? new VacuumTable(reader.TableName(), reader.Take("RETAIN") ? Retention(reader) : null)
            : throw Unknown(reader, "CREATE, INSERT, UPDATE, DELETE, MERGE, TRUNCATE, ALTER, RESTORE, DROP, COPY, OPTIMIZE or VACUUM");
        reader.ExpectEnd();
        return statement;
    }

    /// <summary>Returns a query without its final semicolon, so that it can be nested.</summary>
    public static SqlQuestion ParseQuery(SqlQuestion question)
    {
        var reader = new StatementReader(question);
        var query = Rest(reader);
        reader.ExpectEnd();
        return query;
    }

    private static SqlQuestion Rest(StatementReader reader) => reader.Query(reader.Until(() => false));

    private static SqlFailedException Unknown(StatementReader reader, string known) =>
        reader.Error($"Expected {known}. Run a query with Sql.QueryAsync.");

    private static bool IsView(StatementReader reader, string verb) =>
        !reader.Take("TABLE") && (reader.Take("VIEW") ? true : throw (reader.IsAtEnd
            ? reader.Expected("TABLE, VIEW or STREAM")
            : reader.Error($"{verb} {reader.Next.Text.ToUpperInvariant()} is not supported. Use {verb} TABLE, VIEW or STREAM.")));

    private static Statement Create(StatementReader reader)
    {
        var ifExists = reader.Take("OR", "REPLACE") ? IfExists.Replace : IfExists.Fail;
        var isView = IsView(reader, "CREATE");
        if (reader.Take("IF", "NOT", "EXISTS"))
            ifExists = ifExists == IfExists.Fail ? IfExists.Keep : throw reader.Error("Use either OR REPLACE or IF NOT EXISTS, not both.");

        var name = reader.TableName();
        if (!isView)
            return Table(reader, name, ifExists);

        reader.Expect("AS");
        var query = Rest(reader);
        return SqlToken.Read(query.Text).Any(token => token.Kind == SqlTokenKind.Parameter)
            ? throw new SqlFailedException("A view cannot have parameters, because only its text is stored. Filter when you query it.")
            : new CreateView(name, ifExists, query);
    }

    private static Statement Table(StatementReader reader, string name, IfExists ifExists)
    {
        var (types, notNull) = (new List<string>(), new List<string>());
        var names = reader.Sees("(") ? reader.Names(column => types.Add(ColumnType(reader, column, notNull))) : [];
        _ = reader.Take("USING", "DELTA");
        var location = reader.Take("LOCATION") ? reader.Text() : null;
        var output = new QueryOutput { Names = names, PartitionBy = reader.Take("PARTITIONED", "BY") ? reader.Names() : [] };
        location ??= reader.Take("LOCATION") ? reader.Text() : null;
        if (reader.Take("AS"))
        {
            return types.TrueForAll(type => type.Length == 0)
                ? new CreateTable(name, ifExists, location, Rest(reader), output) { NotNull = notNull }
                : throw reader.Error("With AS, the query decides the types. List only the names of the columns, and cast in the query.");
        }

        if (names.Count == 0)
        {
            return location is not null && output.PartitionBy.Count == 0
                ? new AttachTable(name, ifExists, location)
                : throw reader.Expected("AS and a query, a list of columns, PARTITIONED BY or LOCATION");
        }

        if (types.IndexOf("") is >= 0 and var untyped)
            throw new SqlFailedException($"The column {names[untyped]} has no type. Give one, such as VARCHAR or BIGINT.");

        var empty = reader.Query($"SELECT {string.Join(", ", types.Select(type => $"CAST(NULL AS {type})"))} LIMIT 0");
        return new CreateTable(name, ifExists, location, empty, output) { NotNull = notNull };
    }

    /// <summary>Reads what follows a column's name. Returns its type, which may be empty.</summary>
    private static string ColumnType(StatementReader reader, string column, List<string> notNull)
    {
        // These words are reserved, and begin a constraint of the whole table.
        if (reader.Peek(-1).Text.ToUpperInvariant() is "PRIMARY" or "UNIQUE" or "CHECK" or "FOREIGN" or "CONSTRAINT")
            throw Refusal(column);

        var type = reader.Until(() => reader.Next.Text.ToUpperInvariant() is "," or ")" or "NOT" or "NULL" || IsConstraint());
        if (!reader.Take("NULL") && reader.Take("NOT", "NULL"))
            notNull.Add(column);

        return IsConstraint() ? throw Refusal(reader.Next.Text) : type;

        bool IsConstraint() => Array.Exists(Constraints, reader.Next.Is);

        SqlFailedException Refusal(string word) =>
            reader.Error($"{word.ToUpperInvariant()} is not supported. A column has a name, a type and optionally NOT NULL.");
    }

    private static Statement Alter(StatementReader reader)
    {
        reader.Expect("TABLE");
        var name = reader.TableName();
        if (reader.Take("RENAME", "TO"))
            return new RenameTable(name, reader.TableName());

        if (!reader.Take("ADD", "COLUMN") && !reader.Take("ADD"))
            throw reader.Error("This is not supported. ALTER TABLE can ADD COLUMN and RENAME TO. Otherwise, use CREATE OR REPLACE TABLE.");

        var (mayExist, column, notNull) = (reader.Take("IF", "NOT", "EXISTS"), reader.Name(), new List<string>());
        var type = ColumnType(reader, column, notNull);
        return type.Length == 0 ? throw reader.Expected("a type")
            : notNull.Count > 0 ? throw reader.Error("A new column is NULL in the existing rows. Remove NOT NULL.")
            : new AddColumn(name, column, reader.Query($"SELECT CAST(NULL AS {type}) LIMIT 0"), mayExist);
    }

    private static RestoreTable Restore(StatementReader reader)
    {
        var name = reader.TableName();
        _ = reader.Take("TO");
        return reader.Take("VERSION", "AS", "OF") || reader.Take("VERSION") ? new(name, reader.Number(long.MaxValue), null)
            : reader.Take("TIMESTAMP", "AS", "OF") || reader.Take("TIMESTAMP") ? new(name, null, Rest(reader))
            : throw reader.Expected("TO VERSION or TO TIMESTAMP");
    }

    private static DropName Drop(StatementReader reader)
    {
        var (isView, mayBeAbsent) = (IsView(reader, "DROP"), reader.Take("IF", "EXISTS"));
        return new DropName(reader.TableName(), isView, mayBeAbsent);
    }

    private static TimeSpan Retention(StatementReader reader) =>
        int.TryParse(reader.Next.Text, CultureInfo.InvariantCulture, out var hours) && hours <= MaxRetentionHours
        && reader.Take(reader.Next.Text, "HOURS")
            ? TimeSpan.FromHours(hours)
            : throw reader.Expected("a whole number of hours up to a million, as in RETAIN 168 HOURS");
}
