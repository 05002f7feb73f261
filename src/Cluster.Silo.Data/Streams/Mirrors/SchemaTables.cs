using Cluster.Silo.Streams.Inputs.Postgres;
using Cluster.Silo.Streams.Mirrors.Selection;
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
        NpgsqlConnection connection, MirrorOutput output, Exclusions exclusions, IEnumerable<uint> known, IEnumerable<string> taken,
        CancellationToken stop)
    {
        var (names, tables) = (taken.ToHashSet(StringComparer.OrdinalIgnoreCase), new List<MirroredTable>());
        foreach (var row in await connection.QueryAsync(FindTables, [output.Schemas, known.Select(id => (long)id).ToArray()], stop))
        {
            var source = new SourceName((uint)row[0]!, $"{row[3]}", $"{row[2]}");
            var name = exclusions.LeavesOut(source) ? null : NamesOf(source, output).FirstOrDefault(choice => !names.Contains(choice));
            if (name is not null && !output.Removed.Contains(name, StringComparer.OrdinalIgnoreCase) && names.Add(name))
                tables.Add(new(name, [$"{row[1]}"], CopyPhase.Waiting) { IsFound = true, Id = source.Id });
        }

        return tables;
    }

    /// <summary>Whether the schemas have a copy's source, and would give the copy its name.</summary>
    public static bool Has(MirrorOutput output, Exclusions exclusions, MirroredTable copy, Stamp? stamp)
    {
        if (stamp is not { IsTable: true, Source: var source } || !output.Schemas.Contains(source.Schema))
            return false;

        // After a restore or a replacement, the copy's name may have the ID of the earlier table.
        var isUnchanged = copy.IsFound && copy.Sources.SequenceEqual([stamp.Name]);
        var hasName = isUnchanged || NamesOf(source, output).Contains(copy.Name, StringComparer.OrdinalIgnoreCase);
        var isNamed = output.Tables.Contains(copy.Name, StringComparer.OrdinalIgnoreCase);
        return hasName && (isNamed || !exclusions.LeavesOut(source));
    }

    /// <summary>The names that a table's copy can get, best first.</summary>
    private static IEnumerable<string> NamesOf(SourceName source, MirrorOutput output) =>
        new[] { source.Table, $"{source.Schema}_{source.Table}", $"{source.Table}_{source.Id}" }
            .Select(name => output.Prefix + string.Concat(name.Select(letter => char.IsLetterOrDigit(letter) ? letter : '_')));
}
