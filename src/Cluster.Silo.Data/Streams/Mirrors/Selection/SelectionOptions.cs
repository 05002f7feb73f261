using Cluster.Silo.Streams.Inputs.Postgres;
using Cluster.Sql;
using Cluster.Streams;
using Npgsql;

namespace Cluster.Silo.Streams.Mirrors.Selection;

/// <summary>Reads and checks the options <c>exclude</c> and <c>include</c>. A misspelled name would copy what it should keep out.</summary>
internal static class SelectionOptions
{
    private const string FindColumns = """
        SELECT c.oid, nspname::text, relname::text, attname::text, attnum::int
        FROM pg_class c JOIN pg_namespace n ON n.oid = relnamespace JOIN pg_attribute ON attrelid = c.oid
        WHERE nspname = ANY($1) AND relkind IN ('r', 'p') AND attnum > 0 AND NOT attisdropped
        """;

    /// <summary>Adds the schemas and options of some sources to those of earlier statements. Also returns the sources' schemas.</summary>
    /// <exception cref="SqlFailedException">A name is wrong.</exception>
    public static async Task<(MirrorOutput Output, string[] Schemas)> ReadAsync(
        NpgsqlConnection connection, MirrorOutput output, IReadOnlyList<TableCopy> present, IEnumerable<SqlSource> sources,
        List<string> warnings, CancellationToken stop)
    {
        var (schemas, given) = (new List<string>(), new List<(string Text, NamePattern Pattern, bool Excludes)>());
        foreach (var source in sources)
        {
            var table = SchemaTables.IsPattern(source.Name) ? null : await NameOfAsync(connection, source.Name, stop);
            var schema = table?.Schema ?? await SchemaTables.SchemaOfAsync(connection, source.Name, stop);
            schemas.AddRange(table is null ? [schema] : []);
            given.AddRange(source.Excluded.Select(text => (text, Parse(text, schema, table?.Table), true)));
            given.AddRange(source.Included.Select(text => (text, Parse(text, schema, table?.Table), false)));
        }

        if (given.Find(one => one is { Excludes: false, Pattern.Column: null }).Text is { } whole)
            throw new SqlFailedException($"include takes columns, as in '{whole}.token'. For all of a table, write '{whole}.*'.");

        if (schemas.Except(output.Schemas).Any())
            output = await LeaveOutSecretsAsync(connection, output, present, stop) with { Schemas = [.. output.Schemas.Union(schemas)] };

        var columns = (await connection.QueryAsync(FindColumns, [given.ConvertAll(one => one.Pattern.Schema)], stop))
            .ConvertAll(row => new FoundColumn(new((uint)row[0]!, $"{row[1]}", $"{row[2]}"), $"{row[3]}", (int)row[4]!));
        foreach (var same in given.GroupBy(one => one.Text, one => one.Pattern))
        {
            // A statement may repeat a name that a migration has changed since.
            if (!same.Intersect([.. output.Excluded, .. output.Included]).Any())
                Check(same.Key, [.. same], columns, output.Schemas.Length > 0, warnings);
        }

        var patterns = given.ToLookup(one => one.Excludes, one => one.Pattern);
        var leftOut = columns.Where(column => patterns[true].Any(pattern => column.Table.IsNamedBy(pattern, column.Name)))
            .Select(column => new LeftOutName(column.Table.Id, column.Number, column.Name));
        output = output with
        {
            Excluded = [.. output.Excluded.Union(patterns[true])],
            Included = [.. output.Included.Union(patterns[false])],
            LeftOut = [.. output.LeftOut.Union(leftOut)],
        };
        return (output, [.. schemas]);
    }

    /// <exception cref="ClusterException">There is no such table.</exception>
    public static async Task<SourceName> NameOfAsync(NpgsqlConnection connection, string name, CancellationToken stop)
    {
        var table = await PostgresTable.FindAsync(connection, name, stop);
        return (await NamesOfAsync(connection, table is null ? [] : [table.Quoted], stop)).FirstOrDefault() ?? throw new ClusterException(
            $"The database {connection.Database} has no table {name}. Create it, or name it with its schema.");
    }

    private static async Task<IEnumerable<SourceName>> NamesOfAsync(
        NpgsqlConnection connection, IEnumerable<string> tables, CancellationToken stop)
    {
        var copies = tables.Select(table => new MirroredTable(table, [table], CopyPhase.Waiting)).ToList();
        return (await MirrorCatalog.FindStampsAsync(connection, copies, stop)).OfType<Stamp>().Select(stamp => stamp.Source);
    }

    /// <summary>The user of a schema has not looked at each table. The copies that the stream already has keep their columns.</summary>
    private static async Task<MirrorOutput> LeaveOutSecretsAsync(
        NpgsqlConnection connection, MirrorOutput output, IReadOnlyList<TableCopy> present, CancellationToken stop)
    {
        var copied = await NamesOfAsync(connection, output.LeavesOutSecrets ? [] : present.Select(copy => copy.Source), stop);
        var included = copied.Select(table => new NamePattern(table.Schema, table.Table, "*"));
        return output with { LeavesOutSecrets = true, Included = [.. output.Included.Union(included)] };
    }

    private static NamePattern Parse(string text, string schema, string? table)
    {
        var names = text.Split('.').Select(name => name.Trim('"')).ToList();
        if (names.Count > 2 && MirrorPlan.IsSame(names[0], schema))
            names.RemoveAt(0);

        return names is [var only] ? new(schema, table ?? only, table is null ? null : only)
            : new(schema, names[0], string.Join('.', names.Skip(1)));
    }

    private static void Check(string text, NamePattern[] patterns, List<FoundColumn> columns, bool takesLaterTables, List<string> warnings)
    {
        if (columns.Exists(column => patterns.Any(one => column.Table.IsNamedBy(one, one.Column is null ? null : column.Name))))
            return;

        var (_, table, name) = patterns[0];
        var own = columns.Where(column => MirrorPlan.IsSame(column.Table.Table, table)).Select(column => column.Name).ToList();
        var isPattern = text.Contains('*', StringComparison.Ordinal);
        if (own.Count > 0 && !isPattern)
        {
            throw new SqlFailedException($"The table {table} has no column {name}. It has {string.Join(", ", own)}. "
                + "For a column that is yet to be added, end its name with *.");
        }

        if (name is null && columns.Exists(column => MirrorPlan.IsSame(column.Name, table)))
            throw new SqlFailedException($"{text} is a column, not a table. Write TABLE.{text}, or *.{text} for all tables.");

        if (name is not null && patterns.Any(pattern => MirrorPlan.IsSame(pattern.Schema, table)))
            throw new SqlFailedException($"There is no table {table}. Name the table {name} without its schema.");

        if (!takesLaterTables && !isPattern)
            throw new SqlFailedException($"There is no table {table}, which {text} names. Check the spelling.");

        warnings.Add($"Nothing has the name {text} yet. Check the spelling, unless it is meant for a later table or column.");
    }

    private sealed record FoundColumn(SourceName Table, string Name, int Number);
}
