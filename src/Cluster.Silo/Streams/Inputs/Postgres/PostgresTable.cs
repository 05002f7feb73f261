using Cluster.Data.Pipelines;
using Cluster.Formats;
using Microsoft.Extensions.Configuration;
using Npgsql;

namespace Cluster.Silo.Streams.Inputs.Postgres;

/// <summary>A column of a table.</summary>
/// <param name="Name">Its name.</param>
/// <param name="Quoted">Its name in SQL.</param>
/// <param name="Type">Its type in SQL, without a length.</param>
internal sealed record PostgresColumn(string Name, string Quoted, string Type);

/// <summary>A table as the server knows it. Only the server's own spelling of names gets into SQL.</summary>
/// <param name="Id">Its number.</param>
/// <param name="Quoted">Its name in SQL.</param>
/// <param name="Columns">Its columns in order.</param>
internal sealed record PostgresTable(uint Id, string Quoted, IReadOnlyList<PostgresColumn> Columns)
{
    /// <summary>As written, each part with its capitals; else as SQL reads it.</summary>
    private const string Find = """
        SELECT found::oid, found::text
        FROM (SELECT coalesce(to_regclass((SELECT string_agg(quote_ident(part), '.') FROM unnest(string_to_array($1, '.')) AS part)), to_regclass($1)) AS found) AS table_name
        WHERE found IS NOT NULL
        """;

    private const string FindColumns = """
        SELECT attname, quote_ident(attname), format_type(atttypid, -1) FROM pg_attribute WHERE attrelid = $1 AND attnum > 0 AND NOT attisdropped ORDER BY attnum
        """;

    /// <summary>The connection string that a description of a source or sink means.</summary>
    /// <exception cref="ClusterException">There is none of that name.</exception>
    public static string ConnectionString(IConfiguration configuration, string database) => database.Contains('=', StringComparison.Ordinal)
        ? database
        : configuration.GetConnectionString(database) ?? throw new ClusterException($"The silos have no connection string named '{database}'. Set ConnectionStrings:{database} on each of them.");

    /// <summary>Looks a table up; null when there is none.</summary>
    public static async Task<PostgresTable?> FindAsync(NpgsqlConnection connection, string table, CancellationToken cancellationToken)
    {
        uint id;
        string quoted;
        try
        {
            await using var find = new NpgsqlCommand(Find, connection) { Parameters = { new() { Value = table } } };
            await using var found = await find.ExecuteReaderAsync(cancellationToken);
            if (!await found.ReadAsync(cancellationToken))
            {
                return null;
            }

            (id, quoted) = (found.GetFieldValue<uint>(0), found.GetString(1));
        }
        catch (PostgresException e) when (e.SqlState == PostgresErrorCodes.InvalidName)
        {
            return null;
        }

        await using var findColumns = new NpgsqlCommand(FindColumns, connection) { Parameters = { new() { Value = id, NpgsqlDbType = NpgsqlTypes.NpgsqlDbType.Oid } } };
        await using var reader = await findColumns.ExecuteReaderAsync(cancellationToken);
        var columns = new List<PostgresColumn>();
        while (await reader.ReadAsync(cancellationToken))
        {
            columns.Add(new PostgresColumn(reader.GetString(0), reader.GetString(1), reader.GetString(2)));
        }

        return new PostgresTable(id, quoted, columns);
    }

    /// <summary>The column that a property, or a user, means: whatever the case, spaces and underscores.</summary>
    /// <exception cref="ClusterException">There is none, or more than one.</exception>
    public PostgresColumn Column(string name)
    {
        var columns = Columns.Where(column => ColumnNames.Match(name, column.Name) != NameMatch.None).ToList();
        return columns.Find(column => column.Name == name) ?? (columns is [var only] ? only : throw new ClusterException(
            columns.Count == 0
                ? $"The table {Quoted} has no column for {name}. It has {string.Join(", ", Columns.Select(column => column.Name))}."
                : $"The table {Quoted} has several columns for {name}: {string.Join(", ", columns.Select(column => column.Name))}. Spell the name as one of them."));
    }

    /// <summary>The columns for all properties of a record.</summary>
    public IReadOnlyList<PostgresColumn> ColumnsOf(RecordShape shape) => [.. shape.Members.Select(member => Column(member.Name))];
}
