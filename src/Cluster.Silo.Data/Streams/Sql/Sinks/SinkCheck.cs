using Cluster.Data.Pipelines;
using Cluster.Silo.Data.Pairs;
using Cluster.Silo.Files;
using Cluster.Silo.Security;
using Cluster.Silo.Sql.Planning;
using Cluster.Silo.Sql.Statements;
using Cluster.Silo.Streams.Inputs.Files;
using Cluster.Silo.Streams.Inputs.Postgres;
using Cluster.Silo.Tables;
using Cluster.Sql;
using Cluster.Sql.Protocol;
using Cluster.Streams;
using Microsoft.Extensions.Configuration;
using Microsoft.Extensions.DependencyInjection;
using Npgsql;

namespace Cluster.Silo.Streams.Sql.Sinks;

/// <summary>What a sink must know of a query's result.</summary>
/// <param name="Columns">Its columns.</param>
/// <param name="IsAppendOnly">Whether the sink gets each row once, and never its removal.</param>
/// <param name="RepeatsKeys">Whether nothing keeps its rows from having the same KEY.</param>
/// <param name="Key">The columns that KEY must include; null if none are known to identify a row.</param>
internal sealed record ResultShape(IReadOnlyList<ResultColumn> Columns, bool IsAppendOnly, bool RepeatsKeys, IReadOnlyList<string>? Key)
{
    /// <summary>Whether a join may change the order of an input's rows.</summary>
    public bool MayReorder { get; private init; }

    public static ResultShape Of(ContinuousPlan plan) =>
        new(plan.Columns, plan.IsAppendOnly, plan.Final is null, plan.Key) { MayReorder = plan.Tables.Count > 0 };
}

/// <summary>Checks before a SQL stream is created that its sinks can follow its result, and that its creator may write to them.</summary>
internal sealed class SinkCheck(
    WriteRules rules, FileGuard guard, TableWrites writes, TableCatalog catalog, CatalogStatements names, IServiceProvider services)
{
    /// <summary>Returns the sink with the columns of the result.</summary>
    /// <exception cref="SqlFailedException">The sink would come to differ from the result.</exception>
    public static SqlSink Fit(SqlSink sink, ResultShape result, List<string> warnings)
    {
        var columns = result.Columns.Select(column => new SqlField(column.Name, column.Type) { SourceType = column.SourceType }).ToList();
        var keys = Array.ConvertAll(sink.Keys, key => Find(key) ?? throw new SqlFailedException(
            $"The result has no column {key} for KEY. It has {string.Join(", ", columns.Select(column => column.Name))}."));
        if (sink.ChangeColumn is { } change)
        {
            columns.Add(Find(change) is null
                ? new SqlField(change, "INTEGER")
                : throw new SqlFailedException($"The result already has a column {change}. Give CHANGES AS another name."));
        }
        else if (!result.IsAppendOnly && !sink.TakesRemovals)
        {
            throw new SqlFailedException(
                $"The rows of this result change, and the stream can only append to {sink.Name}. Add CHANGES AS change after the sink "
                + "to log each row that enters (1) or leaves (-1) the result, or give a table or PostgreSQL a KEY. "
                + "Windows with a lateness need neither, because each is written once.");
        }
        else if (sink.TakesRemovals && result is { RepeatsKeys: true, MayReorder: true })
        {
            warnings.Add("Of joined rows with the same KEY, the table keeps one, which may not be the latest. To choose it, add "
                + $"QUALIFY row_number() OVER (PARTITION BY {string.Join(", ", keys)} ORDER BY time DESC) = 1.");
        }
        else if (sink.TakesRemovals && !result.RepeatsKeys && result.Key?.All(keys.Contains) != true)
        {
            throw new SqlFailedException("Several rows of the result could have the same KEY, and would overwrite each other. "
                + (result.Key is null
                    ? "Select all columns of GROUP BY as they are and list them in KEY, or use CHANGES AS."
                    : $"Use KEY ({string.Join(", ", result.Key)})."));
        }

        return sink with { Columns = [.. columns], Keys = keys };

        string? Find(string name) => columns.Find(column => SqlText.IsSameName(column.Name, name))?.Name;
    }

    /// <summary>Returns the columns of the sink's table; none if there is no such table yet.</summary>
    public async Task<SqlField[]> ColumnsAsync(SqlSink? sink, CancellationToken stop)
    {
        if (sink?.Kind == SqlSinkKind.Postgres)
        {
            await using var connection =
                new NpgsqlConnection(PostgresTable.ConnectionString(services.GetRequiredService<IConfiguration>(), sink.Server!));
            await connection.OpenAsync(stop);
            var table = await PostgresTable.FindAsync(connection, sink.Name, stop);
            return [.. (table?.Columns ?? []).Select(column => new SqlField(column.Name, column.Type switch
            {
                "text" or "character varying" or "bpchar" or "citext" => FileColumn.Text,
                "numeric" => "DECIMAL",
                _ => "",
            }))];
        }

        return sink is { IsTable: true } && await catalog.FindAsync(sink.Name, stop) is { Location: not null }
            ? [.. (await catalog.ReadAsync(sink.Name, null, stop)).Schema.Columns.Select(one => new SqlField(one.Name, one.SqlType))]
            : [];
    }

    /// <exception cref="AccessDeniedException">The program may not write there.</exception>
    public async Task RunAsync(SqlSink sink, SqlSource source, StatementAttempt attempt, CancellationToken stop)
    {
        var output = new StreamOutput("check", 0);
        switch (sink.Kind)
        {
            case SqlSinkKind.Table or SqlSinkKind.KeyedTable:
                var write = await writes.BeginAsync(sink.Name, WriteMode.Append, attempt.OperationId, null, stop);
                names.CheckAccess(write.Name, write.Location, attempt);
                var schema = TableRecords.SchemaFor(typeof(string[]), sink.PartitionBy, write.Schema, TableFields.Of(sink.Columns));
                if (sink.Columns.Select(column => MisfitOf(column, schema)).FirstOrDefault(misfit => misfit is not null) is { } refusal)
                    throw new SqlFailedException(refusal);

                attempt.Warnings.AddRange(write.Schema is null ? schema.Warnings() : []);
                if (source.Kind == SqlSourceKind.Table && (await catalog.FindAsync(source.Name, stop))?.Location == write.Location)
                    throw new SqlFailedException($"The stream would read its own results from {source.Name}. Write to another table.");

                if (await catalog.FindAsync(sink.Name, stop) is not null
                    && (await catalog.ReadAsync(sink.Name, null, stop)).Files.Count > 0)
                {
                    attempt.Warnings.Add($"The table {sink.Name} already has rows. The stream reads its source from the beginning, "
                        + (sink.Keys.Length == 0
                            ? "so it repeats those that an earlier stream wrote."
                            : "and leaves rows with other keys."));
                }

                break;
            case SqlSinkKind.Kafka when source.Kind == SqlSourceKind.Kafka && source.Name == sink.Name
                && string.Equals(source.Server, sink.Server, StringComparison.OrdinalIgnoreCase):
                throw new SqlFailedException($"The stream would read its own results from {source.Name}. Write to another topic.");
            case SqlSinkKind.Kafka:
                await using (var topic = SqlSinks.Create(sink, output, services))
                    await topic.LastPublishedAsync(stop);

                break;
            case SqlSinkKind.Postgres when source.Kind == SqlSourceKind.Postgres && SqlText.IsSameName(source.Name, sink.Name)
                && SqlText.IsSameName(source.Server, sink.Server!):
                throw new SqlFailedException($"The stream would read its own results from {source.Name}. Write to another table.");
            case SqlSinkKind.Postgres when Array.Find(sink.Columns, column => column.Type == "BLOB") is { } binary:
                throw new SqlFailedException($"PostgreSQL would misread the BLOB {binary.Name}. Select '\\x' || hex({binary.Name}).");
            case SqlSinkKind.Postgres:
                await using (var table = SqlSinks.Postgres(sink, output, services))
                    await table.CheckAsync(stop);

                break;
            default:
                CheckFile(sink.Name, attempt);
                if (source.Kind is SqlSourceKind.Json or SqlSourceKind.Csv or SqlSourceKind.Text)
                    FileLoops.ThrowIfOutputIsRead([new TextFiles(source.Name)], [new TextOutput(sink.Name)]);

                break;
        }
    }

    private static string? MisfitOf(SqlField column, TableSchema table) =>
        column.SourceType is { } type && table.Find(column.Name) is { } target
            ? new SourceType(type).Misfit(target.Name, target.QueryType, target.SourceType)
            : null;

    private void CheckFile(string path, StatementAttempt attempt)
    {
        if (StorePaths.IsStorePath(path))
            throw new SqlFailedException($"{path} is in a store, where a file cannot grow. Use INTO TABLE name.");

        rules.CheckLocal(attempt.Program);
        guard.CheckWrite(path);
        if (Directory.Exists(path) || !Directory.Exists(Path.GetDirectoryName(path)))
            throw new SqlFailedException($"{path} is not a file in a folder that exists. Create a folder that all silos share.");

        if (new FileInfo(path) is { Exists: true, Length: > 0 })
            throw new SqlFailedException($"The file {path} already exists. Move it away, or name another file.");
    }
}
