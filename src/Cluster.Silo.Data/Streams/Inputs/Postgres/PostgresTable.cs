using Cluster.Data.Pipelines;
using Cluster.Formats;
using Microsoft.Extensions.Configuration;
using Npgsql;

namespace Cluster.Silo.Streams.Inputs.Postgres;

/// <summary>A column of a table.</summary>
/// <param name="Name">Its name.</param>
/// <param name="Quoted">Its name in SQL.</param>
/// <param name="Type">Its type in SQL, without a length; for a domain, the base type.</param>
/// <param name="Rounded">The type that rounds a value as the column does, and cuts no text.</param>
internal sealed record PostgresColumn(string Name, string Quoted, string Type, string Rounded)
{
    /// <summary>What decides its comparisons besides its type: an enum's labels, or a collation that equates different texts.</summary>
    public string Details { get; init; } = "";
}

/// <summary>A table as the server knows it. Only the server's own spelling of names gets into SQL.</summary>
/// <param name="Quoted">Its name in SQL.</param>
/// <param name="Columns">Its columns in order.</param>
internal sealed record PostgresTable(string Quoted, IReadOnlyList<PostgresColumn> Columns)
{
    /// <summary>Resolves the name case-sensitively first, and otherwise by SQL's rules.</summary>
    private const string Find = """
        SELECT found::text
        FROM (SELECT coalesce(to_regclass((SELECT string_agg(quote_ident(part), '.') FROM unnest(string_to_array($1, '.')) AS part)),
            to_regclass($1)) AS found) AS table_name
        WHERE found IS NOT NULL
        """;

    private const string FindColumns = """
        WITH RECURSIVE columns AS (
          SELECT attnum, attname, atttypid AS type, atttypmod AS length, attcollation FROM pg_attribute
          WHERE attrelid = $1::regclass AND attnum > 0 AND NOT attisdropped
          UNION ALL SELECT attnum, attname, typbasetype, typtypmod, attcollation
          FROM columns JOIN pg_type ON oid = type WHERE typtype = 'd')
        SELECT attname, quote_ident(attname), format_type(type, -1),
          format_type(type, CASE WHEN typcategory IN ('N', 'D', 'T') THEN length ELSE -1 END),
          concat((SELECT ' ENUM(' || string_agg('''' || replace(enumlabel, '''', '''''') || '''', ', ' ORDER BY enumsortorder) || ')'
              FROM pg_enum WHERE enumtypid IN (type, typelem)),
            (SELECT ' COLLATE ' || quote_ident(collname) FROM pg_collation c WHERE c.oid = attcollation AND NOT collisdeterministic))
        FROM columns JOIN pg_type ON oid = type WHERE typtype <> 'd' ORDER BY attnum
        """;

    /// <summary>Resolves the connection string of a source or sink description.</summary>
    /// <exception cref="ClusterException">There is none of that name, or it is invalid.</exception>
    public static string ConnectionString(IConfiguration configuration, string database)
    {
        var text = database.Contains('=', StringComparison.Ordinal) || database.Contains("://", StringComparison.Ordinal)
            ? database
            : configuration.GetConnectionString(database)
                ?? throw new ClusterException(
                    $"The silos have no connection string named '{database}'. Set ConnectionStrings:{database} on each of them.");
        try
        {
            _ = new NpgsqlConnectionStringBuilder(text);
            return text;
        }
        catch (ArgumentException)
        {
            // Npgsql's message quotes the supposed keyword, which may be a URL with a password.
            throw new ClusterException("The PostgreSQL connection string is a URL, or has an unknown keyword or value. "
                + "Write it as Host=...;Database=...;Username=...;Password=..., and quote values that contain a semicolon.");
        }
    }

    /// <summary>Looks a table up; null when there is none.</summary>
    public static async Task<PostgresTable?> FindAsync(NpgsqlConnection connection, string table, CancellationToken cancellationToken)
    {
        try
        {
            if (await connection.FindAsync(Find, [table], cancellationToken) is not string quoted)
                return null;

            var columns = await connection.QueryAsync(FindColumns, [quoted], cancellationToken);
            return new(quoted, columns.ConvertAll(
                row => new PostgresColumn($"{row[0]}", $"{row[1]}", $"{row[2]}", $"{row[3]}") { Details = $"{row[4]}" }));
        }
        catch (PostgresException e) when (e.SqlState == PostgresErrorCodes.InvalidName)
        {
            return null;
        }
    }

    /// <inheritdoc cref="Column(string)"/>
    public PostgresColumn Column(BoundMember member) => Column(member.NameIn(Columns.Select(column => column.Name)));

    /// <summary>Finds the column for a property or a user-supplied name, ignoring case, spaces and underscores.</summary>
    /// <exception cref="ClusterException">There is none, or more than one.</exception>
    public PostgresColumn Column(string name)
    {
        var columns = Columns.Where(column => ColumnNames.Match(name, column.Name) != NameMatch.None).ToList();
        return columns.Find(column => column.Name == name) ?? (columns is [var only] ? only : throw new ClusterException(
            columns.Count == 0
                ? $"The table {Quoted} has no column for {name}. It has {string.Join(", ", Columns.Select(column => column.Name))}."
                : $"The table {Quoted} has several columns for {name}: {string.Join(", ", columns.Select(column => column.Name))}. "
                    + $"Spell the name as one of them."));
    }
}
