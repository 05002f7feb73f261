using Cluster.Silo.Streams.Inputs.Postgres;
using Cluster.Streams;
using Npgsql;

namespace Cluster.Silo.Streams.Mirrors;

/// <summary>Lists the tables of the schemas that a mirror takes, and names their copies.</summary>
internal static class SchemaTables
{
    private const string FindSchema =
        "SELECT nspname FROM pg_namespace WHERE nspname IN (coalesce(nullif($1, ''), current_schema()), lower($1)) ORDER BY nspname <> $1";

    private const string FindTables = """
        SELECT c.oid, c.oid::regclass::text, relname::text, nspname::text FROM pg_class c JOIN pg_namespace n ON n.oid = relnamespace
        WHERE nspname = ANY($1) AND relkind IN ('r', 'p') AND NOT relispartition AND c.oid <> ALL($2::oid[])
        ORDER BY array_position($1, nspname::text), relname
        """;

    /// <summary>Whether a table's name means all tables of a schema, as <c>*</c> and <c>crm.*</c> do.</summary>
    public static bool IsPattern(string name) => name == "*" || name.EndsWith(".*", StringComparison.Ordinal);

    /// <exception cref="ClusterException">There is no such schema.</exception>
    public static async Task<string> SchemaOfAsync(NpgsqlConnection connection, string pattern, CancellationToken cancellationToken)
    {
        var name = pattern[..^1].TrimEnd('.').Trim('"');
        return await connection.FindAsync(FindSchema, [name], cancellationToken) as string
            ?? throw new ClusterException($"The database {connection.Database} has no schema {name}. Check the spelling.");
    }

    /// <summary>Returns the tables that have none of some IDs. Their copies get names that are not <paramref name="taken"/>.</summary>
    public static async Task<List<MirroredTable>> FindAsync(
        NpgsqlConnection connection, MirrorOutput output, IEnumerable<uint> known, IEnumerable<string> taken, CancellationToken stop)
    {
        var (names, tables) = (taken.ToHashSet(StringComparer.OrdinalIgnoreCase), new List<MirroredTable>());
        foreach (var row in await connection.QueryAsync(FindTables, [output.Schemas, known.Select(id => (long)id).ToArray()], stop))
        {
            string[] choices = [$"{row[2]}", $"{row[3]}_{row[2]}", $"{row[2]}_{row[0]}"];
            var name = choices.Select(NameOf).FirstOrDefault(choice => !names.Contains(choice));
            if (name is not null && !output.Removed.Contains(name, StringComparer.OrdinalIgnoreCase) && names.Add(name))
                tables.Add(new(name, [$"{row[1]}"], CopyPhase.Waiting) { IsFound = true, Id = (uint)row[0]! });
        }

        return tables;
    }

    private static string NameOf(string table) => string.Concat(table.Select(letter => char.IsLetterOrDigit(letter) ? letter : '_'));
}
