using System.Text.Json;
using Cluster.Data;
using Cluster.Data.Pipelines;
using Cluster.Formats;
using Cluster.Silo.Data.Messages;
using Cluster.Silo.Files;
using Cluster.Silo.Security;
using Cluster.Silo.Sql;
using Cluster.Silo.Stores;
using Cluster.Silo.Streams.Hosting;
using Cluster.Silo.Tables;
using Cluster.Sql;

namespace Cluster.Silo.Data.Pipelines;

/// <summary>Plans the table reads and writes of pipelines, and commits the writes.</summary>
internal sealed class PipelineTables(
    TableCatalog catalog, TableWrites writes, FileStores stores, WriteRules rules, INamedTables? streams = null)
{
    /// <exception cref="AccessDeniedException">The job writes a table that the calling program may not write.</exception>
    public async Task CheckCallerAsync(JobSpec spec, CancellationToken cancellationToken)
    {
        if (WriteRules.Caller is { } program && spec.Pipeline is { } plan && TableTarget.Of(PipelinePlan.Read(plan)) is { Name: var name })
        {
            var location = (await catalog.FindAsync(name, cancellationToken))?.Location;
            var path = $"{location ?? TableWrites.ManagedRoot + name.ToLowerInvariant()}/"["store://".Length..].Split('/', 2);
            rules.Check(program, path[0], path[1]);
        }
    }

    /// <summary>Begins the pipeline's write, and pins the versions that it reads. Returns their files by the source's number.</summary>
    /// <exception cref="InputException">A table is missing, or cannot be read or written.</exception>
    public async Task<(JobTables? Tables, Dictionary<int, InputFile[]> Files)> PlanAsync(
        PipelinePlan plan, PipelineCode code, CancellationToken cancellationToken)
    {
        try
        {
            // The write begins first. A job that replaces its own input then fails, rather than lose rows appended in between.
            var (write, written) = TableTarget.Of(plan) is { } target
                ? await BeginAsync(target, RecordOf(code.Root), cancellationToken)
                : default;
            var pinned = new Dictionary<(string, long?), TableSnapshot>();
            var (schemas, files) = (new Dictionary<int, TableSchema>(), new Dictionary<int, InputFile[]>());
            var warnings = new HashSet<string>();
            foreach (var (source, (_, settings)) in plan.Root.Sources().Index().Where(source => source.Item.Settings.Table is not null))
            {
                var (name, allowsStale) = Staleness.Parse(settings.Table!);
                var key = (name.ToUpperInvariant(), settings.Version);
                var (table, warning) = streams is null || settings.Version is not null
                    ? (await ReadAsync(), null)
                    : await streams.ReadTableAsync(name, allowsStale, ReadAsync, cancellationToken);
                pinned[key] = table;
                (schemas[source], files[source]) = (table.Schema, await PinAsync(table, source, cancellationToken));
                TableBinding.Check(name, schemas[source], RecordOf(code.Sources[source]));
                if (warning is not null)
                    warnings.Add(warning);

                async Task<TableSnapshot> ReadAsync() =>
                    pinned.GetValueOrDefault(key) ?? await catalog.ReadAsync(name, settings.Version, cancellationToken);
            }

            if (write is not null && schemas.Count == 0
                && !plan.Root.Sources().Any(source => source.Settings.Path.StartsWith(ExportedRows.Prefix, StringComparison.Ordinal)))
            {
                write = write with { IsBlind = true };
            }

            return (write is null && schemas.Count == 0 ? null : new JobTables(schemas, write, written, [.. warnings]), files);
        }
        catch (Exception e) when (e is TableException or StoreException)
        {
            throw new InputException(e.Message, e);
        }
    }

    /// <summary>Commits the files, unless an earlier attempt has committed its own.</summary>
    public async Task<WrittenResult> CommitAsync(JobTables tables, IReadOnlyList<TableFile> files, CancellationToken cancellationToken)
    {
        try
        {
            return ResultOf(await writes.CommitAsync(tables.Write!, tables.Written!, files, cancellationToken));
        }
        catch (StoreException e)
        {
            throw new ResultException($"The rows may or may not be in the table {tables.Write!.Name}. {e.Message}", e);
        }
    }

    /// <summary>The result of a write if the table has its commit, or else null.</summary>
    public async Task<WrittenResult?> FindCommitAsync(TableWrite write, CancellationToken cancellationToken)
    {
        try
        {
            var again = await writes.BeginAsync(write.Name, write.Mode, write.OperationId, null, cancellationToken);
            return again.Earlier is { } commit ? ResultOf(commit) : null;
        }
        catch (TableException)
        {
            // The conflict that has failed the job.
            return null;
        }
    }

    private static Type RecordOf(Node node) => node.GetType().GetGenericArguments()[0];

    private static WrittenResult ResultOf(TableCommit commit) => new(commit.Rows, commit.Rows, 0, [], "") { TableVersion = commit.Version };

    private async Task<(TableWrite?, TableSchema?)> BeginAsync(
        TableTarget target, Type record, CancellationToken cancellationToken)
    {
        var mode = target.Mode switch
        {
            TableWriteMode.Append => WriteMode.Append,
            TableWriteMode.Replace => WriteMode.Replace,
            _ => WriteMode.Create,
        };

        // Job IDs can be reused. This ID is stored with the plan before any task runs.
        var write = await writes.BeginAsync(target.Name, mode, $"{Guid.NewGuid():N}", null, cancellationToken);
        return (write, TableRecords.SchemaFor(record, target.PartitionBy, mode == WriteMode.Append ? write.Schema : null));
    }

    private async Task<InputFile[]> PinAsync(TableSnapshot table, int source, CancellationToken cancellationToken)
    {
        var inputs = new StoreInputs(stores, cancellationToken);
        var located = await table.LocateAsync(table.Files, cancellationToken);
        return [.. located.Zip(table.Files, (stored, file) => inputs.InputOf(table.Store, stored) with
        {
            IsParquet = true,
            PartitionValues = file.PartitionValues,
            Deletions = file.Deleted is null ? null : new Dictionary<int, string>
            {
                [source] = JsonSerializer.Serialize(KeyValuePair.Create(table.Location, file.Deleted)),
            },
        })];
    }
}
