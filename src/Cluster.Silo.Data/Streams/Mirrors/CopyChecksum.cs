using Cluster.Silo.Streams.Inputs.Changes;
using Cluster.Silo.Streams.Inputs.Postgres;
using Cluster.Sql.Protocol;
using Cluster.Streams;
using Npgsql;

namespace Cluster.Silo.Streams.Mirrors;

/// <summary>
/// A sum of hashes over some columns of all rows, which PostgreSQL and DuckDB compute from the same text. It shows whether a migration
/// has changed values without logging them, as <c>ALTER ... TYPE ... USING</c> can, and no rows leave the server for it.
/// </summary>
/// <param name="Columns">The numbers of the columns.</param>
/// <param name="Value">The source's sum.</param>
/// <param name="Problem">What to report if the copy has another.</param>
internal sealed record CopyChecksum(int[] Columns, string Value, string Problem)
{
    /// <summary>Set if the feed waits for the result.</summary>
    public Guid? Id { get; init; }

    public static async Task<string> ComputeAsync(
        NpgsqlConnection snapshot, string table, IEnumerable<SourceColumn> columns, CancellationToken cancellationToken)
    {
        var values = columns.Select(column => $"concat(num_nulls({SqlText.Identifier(column.Name)}), {InPostgres(column)})");
        var hash = $"encode(sha256(convert_to({string.Join(" || '|' || ", values)}, 'UTF8')), 'hex')";
        var number = $"('x' || left({hash}, 15))::bit(60)::bigint";
        await using var select = snapshot.Command($"SELECT coalesce(sum({number}), 0)::text FROM {table}");
        select.CommandTimeout = 0;
        return (string)(await select.ExecuteScalarAsync(cancellationToken))!;
    }

    /// <summary>The query for the copy's sum.</summary>
    public string QueryOf(string table, DatabaseColumn[] layout)
    {
        var values = Columns.Select(number => Array.Find(layout, column => column.Number == number)!)
            .Select(column => $"concat(({SqlText.Identifier(column.Name)} IS NULL)::INTEGER, {InDuckDb(column)})");
        var hash = $"sha256(concat_ws('|', {string.Join(", ", values)}))";
        return $"SELECT coalesce(sum(('0x' || left({hash}, 15))::BIGINT), 0)::VARCHAR FROM {table}";
    }

    private static string InPostgres(SourceColumn column) => (SqlText.Identifier(column.Name), column.Type) switch
    {
        (var name, "FLOAT" or "DOUBLE") =>
            $"CASE WHEN abs({name}::float8) < 'Infinity' THEN ltrim(to_char({name}::float8, '9.9999999999999999EEEE')) END",
        (var name, "TIMESTAMP WITH TIME ZONE") => $"{name}::timestamp",
        var (name, type) when TextRows.DigitsOf(type) is var (_, scale) => FormattableString.Invariant($"round({name}::numeric, {scale})"),
        var (name, type) => column.IsPadded || type == "BOOLEAN" ? $"{name}::text" : name,
    };

    private static string InDuckDb(DatabaseColumn column) => (SqlText.Identifier(column.Name), column.Type) switch
    {
        (var name, "FLOAT" or "DOUBLE") => $"CASE WHEN isfinite({name}) THEN printf('%.16e', {name}::DOUBLE) END",
        (var name, "TIMESTAMP WITH TIME ZONE") => $"make_timestamp(epoch_us({name}))",
        var (name, type) when TextRows.DigitsOf(type) is var (_, scale) => FormattableString.Invariant($"{name}::DECIMAL(38, {scale})"),
        var (name, _) => name,
    };
}
