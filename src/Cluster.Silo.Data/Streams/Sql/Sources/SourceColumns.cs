using System.Text.Json;
using Cluster.Data.Pipelines;
using Cluster.Formats;
using Cluster.Silo.Files;
using Cluster.Silo.Sql;
using Cluster.Silo.Sql.Inputs;
using Cluster.Silo.Sql.Planning;
using Cluster.Silo.Sql.Statements;
using Cluster.Silo.Sql.Workers;
using Cluster.Silo.Streams.Hosting;
using Cluster.Silo.Tables;
using Cluster.Sql;
using Cluster.Sql.Protocol;
using Cluster.Streams;
using Microsoft.Extensions.DependencyInjection;

namespace Cluster.Silo.Streams.Sql.Sources;

/// <summary>Fixes the columns of a source when its stream is created, and checks that the source can be read.</summary>
internal sealed class SourceColumns(
    QueryRunner queries, QueryWorkers workers, Func<QueryBinder> newBinder, TableCatalog catalog, IServiceProvider services,
    TimeProvider time)
{
    private const int SampleParts = 32;
    private const int SampleRecords = 20_480;
    private const int SampleBytes = 32 << 20;
    private const string Remedy = "Give the columns, as in columns = {page: 'VARCHAR', ms: 'BIGINT'}.";

    private static readonly TimeSpan Pause = TimeSpan.FromMilliseconds(20);
    private static readonly TimeSpan SamplingTimeout = TimeSpan.FromSeconds(15);

    public async Task<SqlSource> FixAsync(
        SqlSource source, SqlQuestion query, Func<Task<SqlField[]>>? findTargets, StatementAttempt attempt, CancellationToken stop)
    {
        var given = await NormalizeAsync(source.Columns, stop);
        var columns = source.Kind switch
        {
            SqlSourceKind.Table => await OfTableAsync(source.Name, given, stop),
            SqlSourceKind.Text => [new SqlField("line", "VARCHAR")],
            _ when given.Length > 0 => given,
            SqlSourceKind.Pushed => throw new SqlFailedException($"No event is pushed before the stream exists. {Remedy}"),
            SqlSourceKind.Csv => await OfCsvAsync(source, attempt, stop),
            _ => await OfJsonAsync(source, attempt, stop),
        };
        if (source.Kind == SqlSourceKind.Csv && Array.Find(FieldType.Of(columns).Children, one => one.IsNested) is { } deep)
            throw new SqlFailedException($"A CSV file cannot hold {deep.Name} as {deep.Text}. Make it VARCHAR, and cast it in the query.");

        var tree = given.Length > 0 ? null : await new PlanningSession(workers, newBinder, query.Folder, stop).ParseAsync(query.Text);
        if (tree is not null && findTargets is not null && source.Kind is not (SqlSourceKind.Table or SqlSourceKind.Text))
            columns = TargetColumns.Apply(columns, tree, await findTargets(), attempt.Warnings);

        source = source with { Columns = columns, IsInferred = given.Length == 0, Whole = tree is null ? [] : WholeNames.Of(tree) };
        await SqlSources.Create(source, services).FindPartsAsync(stop);
        return source;
    }

    /// <summary>Returns a source with the columns of another stream's view.</summary>
    public async Task<SqlSource> FixViewAsync(SqlSource source, CancellationToken stop)
    {
        if (await services.GetRequiredService<StreamFinder>().FindViewAsync(source.Name, stop) is not { Stream.Plan: var plan })
        {
            throw new SqlFailedException(
                $"No stream has a view {source.Name}. SHOW STREAMS lists the streams. For a table, use follow_table.");
        }

        var answer = await queries.RunAsync(Question($"DESCRIBE FROM {SqlText.Identifier(source.Name)}"), stop);
        var columns = Described(answer, $"The view {source.Name} cannot be read.")
            .Select(column => column with { SourceType = plan.SourceTypes?.GetValueOrDefault(column.Name) });
        return source with { Columns = [.. columns] };
    }

    private static SqlQuestion Question(string text) => new(text, new byte[sizeof(int)], "", int.MaxValue);

    private static SqlField[] Described(SqlAnswer answer, string failure) =>
    [
        .. SqlTable.Read(answer.Table ?? throw new SqlFailedException($"{failure} {answer.Error!.Split("\n\nLINE ")[0]}")).Rows
            .Select(row => new SqlField((string)row[0]!, (string)row[1]!)),
    ];

    private static string NotInferred(SqlSource source) => $"The columns of {source.Name} cannot be inferred. {Remedy}";

    private static SqlFailedException Empty(SqlSource source) =>
        new($"{source.Name} has no complete, valid record yet from which to infer columns. {Remedy}"
            + (source.Kind == SqlSourceKind.Json ? " Each line must have one whole JSON object." : ""));

    /// <summary>Only DuckDB's own spelling of a type is stored.</summary>
    public async Task<SqlField[]> NormalizeAsync(SqlField[] columns, CancellationToken stop)
    {
        const string Failure = "A type in columns is not valid.";
        var casts = string.Join(", ", columns.Select(column => $"CAST(NULL AS {column.Type}\n) AS {SqlText.Identifier(column.Name)}"));
        var found = columns.Length == 0 ? [] : Described(await workers.RunAsync(Question($"DESCRIBE SELECT {casts}"), stop), Failure);
        return found.Length == columns.Length ? found : throw new SqlFailedException(Failure);
    }

    public async Task<SqlField[]> OfTableAsync(string name, SqlField[] given, CancellationToken stop)
    {
        var schema = (await catalog.ReadAsync(name, null, stop)).Schema;
        var chosen = given.Length == 0 ? schema.Columns : given.Select(column => schema.Find(column.Name)).OfType<TableColumn>();
        var columns = chosen
            .Select(one => new SqlField(one.Name, IsText(one) ? one.SqlType : one.QueryType) { SourceType = one.SourceType }).ToArray();
        if (given.Length > 0 && !(await NormalizeAsync(columns, stop)).Select(one => one.Type).SequenceEqual(given.Select(one => one.Type)))
            throw new SqlFailedException($"columns must list columns of {name}, with the types of DESCRIBE {name}, and VARCHAR for JSON.");

        return Array.Find(columns, column => new SqlType(column.Type).Has("BLOB")) is { } binary
            ? throw new SqlFailedException($"A stream cannot read the BLOB column {binary.Name}. List the others in columns = {{...}}.")
            : columns;

        // The source passes JSON on as a string.
        bool IsText(TableColumn column) => new SqlType(column.QueryType).Has("JSON")
            || Array.Exists(given, one => SqlText.IsSameName(one.Name, column.Name) && one.Type == column.SqlType);
    }

    /// <summary>CSV files get the columns that a query finds in them.</summary>
    private async Task<SqlField[]> OfCsvAsync(SqlSource source, StatementAttempt attempt, CancellationToken stop)
    {
        if (source.Options with { Separator = null, HasHeader = true, Sheet = null, Quoting = null } != new Cluster.Data.CsvOptions())
            throw new SqlFailedException($"With encoding, decimal_separator or day_first, no columns are inferred. {Remedy}");

        var options = (source.Options.Separator is { } separator ? $", delim = {SqlText.Quoted($"{separator}")}" : "")
            + (source.Options.HasHeader ? "" : ", header = false")
            + (source.Options.Sheet is { } sheet ? $", sheet = {SqlText.Quoted(sheet)}" : "")
            + (source.Options.Quoting is { } quotes ? $", quote = {SqlText.Quoted(quotes ? "\"" : "")}" : "");
        var isFolder = Directory.Exists(source.Name) || (StorePaths.IsStorePath(source.Name) && !Path.HasExtension(source.Name));
        var rows = isFolder && options.Length == 0 ? SqlText.Quoted(source.Name) : $"read_csv({SqlText.Quoted(source.Name)}{options})";
        var columns = Described(await queries.RunAsync(Question($"DESCRIBE FROM {rows}"), stop), NotInferred(source));

        // A header alone would make every column VARCHAR.
        var first = await queries.RunAsync(Question($"SELECT 1 FROM {rows} LIMIT 1"), stop);
        if (SqlTable.Read(attempt.TableOf(first)).Rows.Count == 0)
            throw Empty(source);

        try
        {
            // A query makes up names for columns without a header, and the stream would never find them.
            await SampleAsync(SqlSources.Create(source with { Columns = columns }, services), stop);
            return columns;
        }
        catch (InputException e)
        {
            throw new SqlFailedException(
                $"{e.Message.Split(" Name the properties")[0]} {Remedy} For files without a header, give header = false.");
        }
    }

    /// <summary>DuckDB gets a sample, because it would fail on a line that is still being written, and cannot read Kafka.</summary>
    private async Task<SqlField[]> OfJsonAsync(SqlSource source, StatementAttempt attempt, CancellationToken stop)
    {
        var (sample, keys, folders) = await SampleAsync(SqlSources.Create(source, services), stop);
        if (sample.Length == 0)
            throw Empty(source);

        var answer = await workers.UseAsync(Question(""), DescribeAsync, error => new SqlAnswer(null, error), stop);
        var columns = Described(answer, NotInferred(source));

        // DuckDB makes up a name for such a key, and the column would always be NULL.
        if (keys.Except(columns.Select(column => column.Name)).FirstOrDefault() is { } renamed)
            throw new SqlFailedException($"The field '{renamed}' is unnamed, or differs from another only in case. {NotInferred(source)}");

        attempt.Warnings.AddRange(folders.Except(keys, StringComparer.OrdinalIgnoreCase).Select(name =>
            $"The folders {name}=... are a column only if columns lists {name}. {Remedy}"));
        attempt.Warnings.AddRange(columns.Where(column => new SqlType(column.Type).Has("JSON")).Select(column =>
            $"The column {column.Name} is {column.Type}, because its first values are null, empty or of several types. {Remedy}"));
        return columns;

        async Task<SqlAnswer> DescribeAsync(QueryWorker worker, WorkerRequest request, CancellationToken token)
        {
            var file = Path.Combine(Directory.CreateDirectory(Path.Combine(worker.Folder, WorkerRequest.StoredFolder)).FullName, "sample");
            await File.WriteAllBytesAsync(file, sample, token);
            var text = $"DESCRIBE FROM read_json({SqlText.Quoted(file)}, format = 'newline_delimited', records = true, sample_size = -1, "
                + "hive_partitioning = false)";
            return QueryWorkers.Answer(await worker.AskAsync(request with { Text = text }, token));
        }
    }

    private async Task<(byte[] Lines, HashSet<string> Keys, HashSet<string> Folders)> SampleAsync(
        IStreamSource<SqlEvent> source, CancellationToken stop)
    {
        HashSet<string> keys = [], folders = [];
        using var sample = new MemoryStream();
        var (parts, start) = ((await source.FindPartsAsync(stop)).Take(SampleParts).ToList(), time.GetTimestamp());
        foreach (var part in parts.TakeWhile(_ => HasRoom()))
        {
            await using var reader = await source.OpenAsync(part, null, stop);
            for (var (left, hasMore) = (SampleRecords / parts.Count, true); left > 0 && hasMore && HasRoom();)
            {
                var events = new List<SqlEvent>();
                hasMore = await reader.ReadAsync(events, Math.Min(left, SampleRecords / SampleParts), stop);
                left -= events.Count;
                events.ForEach(one => sample.Write([.. one.Json.Span, (byte)'\n']));
                keys.UnionWith(events.SelectMany(one => JsonElement.Parse(one.Json.Span).EnumerateObject().Select(member => member.Name)));
                folders.UnionWith(HivePartitions.Of(reader.Title ?? "").Select(folder => folder.Name));
                if (reader.Bad is not null)
                {
                    // The stream reports it when it gets there.
                    reader.PassBad();
                    left--;
                }
                else if (events.Count == 0 && hasMore)
                {
                    await Task.Delay(Pause, time, stop);
                }
            }
        }

        return (sample.ToArray(), keys, folders);

        bool HasRoom() => sample.Length < SampleBytes && time.GetElapsedTime(start) < SamplingTimeout;
    }
}
