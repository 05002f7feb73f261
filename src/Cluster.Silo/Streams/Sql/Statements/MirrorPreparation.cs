using Cluster.Data.Pipelines;
using Cluster.Shared;
using Cluster.Silo.Sql.Statements;
using Cluster.Silo.Streams.Outputs;
using Cluster.Silo.Streams.Sql.Rows;
using Cluster.Silo.Streams.Sql.Sinks;
using Cluster.Silo.Tables;
using Cluster.Sql;
using Cluster.Streams;
using Cluster.Streams.Pipelines;
using Cluster.Streams.Protocol;

namespace Cluster.Silo.Streams.Sql.Statements;

/// <summary>
/// Checks a stream that only copies PostgreSQL tables. Its changes go straight to the sink, so it has no state and no view.
/// </summary>
internal sealed class MirrorPreparation(SinkCheck sinks, KeyedTables tables, TableCatalog catalog)
{
    /// <summary>The tables of MIRROR, or the table of a query that selects a whole source by its primary key. Otherwise none.</summary>
    public static SqlSink[] CopiesOf(CreateStream create, List<FollowedSource> sources) =>
        create is { Sink.Kind: SqlSinkKind.KeyedTable, Keep: null } && sources is [{ Table.Layout: var (columns, keys) }]
        && string.Concat(SqlToken.Read(create.Query.Text).Select(token => token.Text)).ToUpperInvariant()
            is "SELECT*FROMFOLLOW_POSTGRES(0)" or "FROMFOLLOW_POSTGRES(0)"
        && columns.Take(keys).Select(key => key.Name).ToHashSet(StringComparer.OrdinalIgnoreCase).SetEquals(create.Sink.Keys)
            ? [create.Sink]
            : create.Copies;

    public async Task<PreparedStream> RunAsync(
        CreateStream create, List<FollowedSource> sources, SqlSink[] copies, StatementAttempt attempt, CancellationToken stop)
    {
        var (name, hasVectors) = (create.Name, create.Options.DeletionVectors);
        if (sources.DistinctBy(source => source.Source.Server).Count() > 1 || sources.Distinct().Count() < sources.Count)
            throw new SqlFailedException("MIRROR copies different tables of one database. Create a stream for each database.");

        foreach (var (source, copy) in sources.Zip(copies))
        {
            await sinks.RunAsync(copy with { Columns = source.Source.Columns }, source.Source, attempt, stop);
            if (await catalog.FindAsync(copy.Name, stop) is not null && (await catalog.ReadAsync(copy.Name, null, stop)).Files.Count > 0)
            {
                throw new SqlFailedException(
                    $"The table {copy.Name} has rows, which the copy would replace. Drop it, or choose another name.");
            }
        }

        string[] names = [.. copies.Select(copy => copy.Name)];
        return new(PlanAsync, Note: $" It keeps the table{(names.Length > 1 ? "s" : "")} {string.Join(", ", names)} up to date.");

        async Task<StreamPlan> PlanAsync(StreamSink<DeadLetter>? letters)
        {
            foreach (var (source, copy) in sources.Zip(copies))
                await tables.CreateAsync(copy.Name, MirrorSink.SchemaOf(source.Table!.Layout!, copy.PartitionBy), hasVectors, stop);

            var database = new PostgresTables(
                sources[0].Source.Server!, [.. sources.Select(source => source.Table! with { Layout = null })]);
            var output = new MirrorOutput(names) { DeletionVectors = hasVectors };
            return SqlPipelines.PlanOf(name, EventNode<RowChange<DatabaseRow>>.Of(database), null, output, letters);
        }
    }
}
