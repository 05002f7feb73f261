using System.Text.Json;
using Cluster.Data.Pipelines;
using Cluster.Formats;
using Cluster.Silo.Sql.Inputs;
using Cluster.Silo.Sql.Planning;
using Cluster.Silo.Sql.Statements;
using Cluster.Silo.Sql.Workers;
using Cluster.Silo.Streams.Hosting;
using Cluster.Silo.Streams.Outputs;
using Cluster.Silo.Streams.Sql.Rows;
using Cluster.Silo.Streams.Sql.Sources;
using Cluster.Silo.Tables;
using Cluster.Sql;
using Cluster.Sql.Protocol;
using Cluster.Streams;
using Cluster.Streams.Pipelines;
using Cluster.Streams.Protocol;

namespace Cluster.Silo.Streams.Sql.Statements;

/// <summary>
/// Checks the query of a stored stream with the types that its columns have now, and gives them to its view and its table.
/// See <see cref="TypeWatch"/>.
/// </summary>
internal sealed class QueryRecheck(
    SourceColumns columns, DatabaseColumns databases, QueryWorkers workers, Func<QueryBinder> newBinder, StreamFinder finder,
    KeyedTables tables, TableWrites writes, IGrainFactory grains)
{
    /// <exception cref="ClusterException">CREATE STREAM would refuse the query, or a source cannot be read.</exception>
    public async Task RunAsync(StreamCode code, CancellationToken stop)
    {
        var folder = code.NodeOf(1) is SqlNode merging
            ? JsonSerializer.Deserialize<ContinuousPlan>(merging.Settings.Plan)!.Folder
            : RowPipelines.FolderOf(code);

        // The parser needs a folder for the paths of followed files, which are not opened here.
        var statement = new SqlQuestion(code.Sql!, new byte[sizeof(int)], folder is "" ? Path.GetTempPath() : folder, 0);
        var create = (CreateStream)StreamParser.Parse(statement);
        var sources = new List<FollowedSource>();
        foreach (var (number, given) in create.Sources.Index())
            sources.Add(await StreamCreation.RefusingAsync(FindAsync(code, number, given, stop)));

        try
        {
            var session = new PlanningSession(workers, newBinder, folder, stop);
            var tree = new StreamTree(session, sources);
            await tree.ParseAsync(create.Query.Text);
            await RetypeAsync(create.Name, code, await session.CheckAsync(tree.Root), stop);
        }
        catch (TableException e)
        {
            throw new OutdatedPlanException($"The stream was planned with other types. {e.Message} Drop the stream and create it again.");
        }
    }

    private async Task RetypeAsync(string name, StreamCode code, IReadOnlyList<ResultColumn> result, CancellationToken stop)
    {
        if (await finder.LocateAsync(name, stop) is not { Plan: var plan } || plan.Sql != code.Sql)
            return;

        if (code.Outputs.FirstOrDefault(output => !output.TakesDeadLetters)?.Sink is SqlSink { IsTable: true } sink)
            await RetypeTableAsync(sink.Name, result, stop);

        var types = new Dictionary<string, string>(plan.SourceTypes ?? []);
        var changed = result.Where(one => one.SourceType is not null && one.SourceType != types.GetValueOrDefault(one.Name)).ToList();
        if (changed.Count == 0)
            return;

        // If another revision wins, its run checks the query again.
        changed.ForEach(column => types[column.Name] = column.SourceType!);
        var next = plan with { SourceTypes = types, Revision = Guid.NewGuid() };
        await finder.RepeatAsync(() => grains.GetGrain<IStreamGrain>(name).ReviseAsync(plan.Revision, next, stop), stop);
    }

    private async Task RetypeTableAsync(string table, IReadOnlyList<ResultColumn> result, CancellationToken stop)
    {
        var known = (await writes.BeginAsOwnerAsync(table, stop)).Schema?.Columns ?? [];
        if (known.Any(column => Retyped(column).SourceType != column.SourceType))
            await tables.PublishAsync(table, new($"cluster-types-{Guid.NewGuid():N}", 0), RedefineAsync, stop);

        Task RedefineAsync(ChangeRun run)
        {
            var schema = run.Target.Table.Schema;
            run.Edit.Redefine(schema with { Columns = [.. schema.Columns.Select(Retyped)] });
            return Task.CompletedTask;
        }

        TableColumn Retyped(TableColumn column) => column.QueryType == FileColumn.Text
            && result.FirstOrDefault(one => SqlText.IsSameName(one.Name, column.Name))?.SourceType is { } type
                ? column with { SourceType = type }
                : column;
    }

    private async Task<FollowedSource> FindAsync(StreamCode code, int number, SqlSource given, CancellationToken stop) => given.Kind switch
    {
        SqlSourceKind.Postgres => await databases.FindAsync(number, given, stop),
        SqlSourceKind.View => new(number, await columns.FixViewAsync(given, stop)),
        SqlSourceKind.Table => new(number, given with { Columns = await columns.OfTableAsync(given.Name, Stored(code, given), stop) }),
        _ => new(number, given with { Columns = Stored(code, given) }),
    };

    /// <summary>Empty for a source that the query does not use. A relative path may have been resolved in another folder.</summary>
    private static SqlField[] Stored(StreamCode code, SqlSource given) => code.Sources.Select(node => node.Source).OfType<SqlSource>()
        .Where(stored => stored.Kind == given.Kind).MaxBy(stored => stored.Name == given.Name)?.Columns ?? [];
}
