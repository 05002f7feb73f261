using System.Globalization;
using System.Runtime.CompilerServices;
using System.Text.Json;
using System.Text.Unicode;
using Cluster.Data.Pipelines;
using Cluster.Silo.Sql.Planning;
using Cluster.Silo.Sql.Workers;
using Cluster.Silo.Streams.Hosting;
using Cluster.Sql;
using Cluster.Streams;
using Cluster.Streams.Pipelines;
using Cluster.Streams.Protocol;

namespace Cluster.Silo.Streams.Sql.Rows;

/// <summary>Turns a <see cref="RowQuery"/> into an ordinary stream, and runs its steps in DuckDB.</summary>
internal sealed class RowPipelines(StreamServices services, ScriptWorkers workers, StreamPlanner planner, StoredJoins earlier)
    : IStepRunners
{
    private const long MaxOutputBytes = 512 << 20;

    private readonly ConditionalWeakTable<StreamCode, KeyedCopies> _copies = [];

    /// <summary>The warning that a change of a joined table blocks the stream, or null.</summary>
    public static string? Warning(RowQuery query) => JoinedWithKeptRows(query.Plan, query.Copies) is [_, ..] copies
        ? $"The stream keeps rows that it has joined with {KeyedCopies.NamesOf(copies)}, and cannot go on once those rows change. "
            + KeyedCopies.Remedy
        : null;

    /// <summary>The folder of the relative paths that a stream joins; empty if its plan does not have it.</summary>
    public static string FolderOf(StreamCode code) =>
        SettingsOf(code).Plan.Origins is { } origins ? JsonSerializer.Deserialize<CopyOrigins>(origins)!.Folder : "";

    /// <summary>Describes the stream, and stores its copies of tables.</summary>
    public async Task<StreamPlan> PlanAsync(
        string name, RowQuery query, string folder, StreamSink<string>? sink, StreamSink<DeadLetter>? deadLetters, TimeSpan? keep,
        CancellationToken stop)
    {
        var origins = new CopyOrigins([.. query.Copies.Select(copy => copy with { Rows = [] })], folder)
        {
            Fixed = [.. query.Fixed.Select(copy => copy.Name)],
        };
        var plan = query.Plan with
        {
            Copies = query.Copies.ToDictionary(copy => copy.Name, _ => $"{Guid.NewGuid():N}.table"),
            Origins = query.Copies.Count > 0 ? JsonSerializer.Serialize(origins) : null,
        };
        var rows = new RowQueryNode(new NodeParts(query.Inputs, [], JsonSerializer.Serialize(new RowQuerySettings(name, plan, keep))));
        var stream = SqlPipelines.PlanOf(name, rows, new RowViewNode(new NodeParts([rows], [])), sink, deadLetters);
        foreach (var copy in query.Copies)
            await services.Documents(name, stop).WriteAsync(plan.Copies[copy.Name], copy.Rows);

        return stream with { Documents = [.. plan.Copies.Values] };
    }

    /// <summary>The step that runs while a source's events are read.</summary>
    public Func<CancellationToken, Task<ContinuousQuery>> ReadingOf(StreamCode code, int source)
    {
        var (stream, plan, _) = SettingsOf(code);
        ContinuousQuery? query = null;
        return async stop => query ??= new(
            new(stream, "", Changes: false, null, []), (SqlSource)code.Sources[source].Source,
            JsonSerializer.Deserialize<ContinuousPlan>(plan.Sources[source].Reading!)!, hasSink: false, workers)
        {
            Joined = (await CopiesAsync(code, stop)).Current,
            Fixed = await CopiesAsync(code, stop) is { Fixed.Count: > 0 } copies ? copies : null,
            MaxBlockBytes = MaxOutputBytes / 4,
        };
    }

    /// <inheritdoc cref="CurrentTables.UpdateAsync"/>
    public async Task<TableCopies> CurrentTablesAsync(StreamPlan stream, CancellationToken stop) =>
        await (await CopiesAsync(await services.CodeOfAsync(stream), stop)).Current.UpdateAsync(stop);

    /// <summary>Returns the rows of a query over joined tables, as JSON lines.</summary>
    public async Task<byte[]> ReadAsync(string query, TableCopies copies, CancellationToken stop)
    {
        var script = new SqlScript(MaxOutputBytes);
        foreach (var copy in copies.Tables.Where(copy => copy.IsReadBy(query)))
            script.Files(copy.Name, [script.Input(copy.Rows)]);

        var lines = script.Lines(query);
        await workers.RunAsync(script, stop);
        return lines.Bytes;
    }

    public async Task<long?> StampAsync(StreamCode code, CancellationToken cancellationToken) =>
        await (await CopiesAsync(code, cancellationToken)).Current.TryUpdateAsync(cancellationToken);

    public async Task<string?> FindChangeAsync(StreamCode code, CancellationToken cancellationToken)
    {
        try
        {
            var copies = await CopiesAsync(code, cancellationToken);
            var kept = JoinedWithKeptRows(SettingsOf(code).Plan, copies.Stored);
            if (kept.Count + copies.Fixed.Count > 0)
                await copies.Current.UpdateIfDueAsync(cancellationToken);

            return await copies.FindChangeAsync(kept, cancellationToken);
        }
        catch (ClusterException e)
        {
            return e.Message;
        }
    }

    public StepRunner RunnerOf(StreamCode code) => async (step, rows, stop) =>
    {
        var (plan, script) = (SettingsOf(code).Plan, new SqlScript(MaxOutputBytes));
        var copies = await CopiesAsync(code, stop);
        var isCurrent = MayJoinCurrentRows(plan, step);
        if (await CheckAsync(copies, UsedBy(step, copies.Stored), isCurrent, stop) is { } problem)
            return ([], problem);

        foreach (var copy in UsedBy(step, isCurrent ? copies.Current.Last.Tables : copies.Stored))
            script.Files(copy.Name, [script.Input(copy.Rows)]);

        int[] inputs = step.Kind == RowStepKind.Sum ? [step.Inputs[0], step.Output] : step.Inputs;
        var tables = inputs.Select((table, i) =>
            $"{StepWriter.NameOf(table)} AS ({Define(script, plan.Tables[table], rows.FindAll(some => some.Input == i))})");
        var lines = script.Lines($"{StepWriter.Clause("WITH", tables)} {step.Query}");
        try
        {
            await workers.RunAsync(script, stop);
            return (lines.Bytes, null);
        }
        catch (SqlFailedException e) when (SqlPartInput.EventFault().IsMatch(e.Message))
        {
            return ([], e.Message.Split(" when casting from source column")[0]);
        }
    };

    private static RowQuerySettings SettingsOf(StreamCode code) => ((RowQueryNode)code.NodeOf(1)).Settings;

    /// <summary>Other steps join a row again to retract it, and must get the same result.</summary>
    private static bool MayJoinCurrentRows(RowPlan plan, RowStep step) =>
        step.IsAppendOnly || (plan.IsAppendOnly && step.Kind is RowStepKind.Map or RowStepKind.Join);

    private static List<JoinedTable> UsedBy(RowStep step, IEnumerable<JoinedTable> copies) =>
        [.. copies.Where(copy => copy.IsReadBy(step.Query))];

    private static List<JoinedTable> JoinedWithKeptRows(RowPlan plan, IReadOnlyList<JoinedTable> copies) =>
        [.. plan.Steps.Where(step => !MayJoinCurrentRows(plan, step)).SelectMany(step => UsedBy(step, copies)).Distinct()];

    /// <summary>Updates the copies that a step reads, and returns why it cannot run now, or null.</summary>
    private static async Task<string?> CheckAsync(KeyedCopies copies, List<JoinedTable> used, bool mayChange, CancellationToken stop)
    {
        if (used.Count == 0)
            return null;

        try
        {
            await copies.Current.UpdateAsync(stop);
            return await copies.FindChangeAsync(mayChange ? [] : used, stop);
        }
        catch (ClusterException e)
        {
            return e.Message;
        }
    }

    /// <summary>Adds the file of an input to a script, and returns the query that reads it.</summary>
    private static string Define(SqlScript script, RowTablePlan table, List<StepRows> rows)
    {
        var (count, next) = ((int)rows.Sum(some => some.Tag is null ? some.Rows.Length : some.Rows.Sum(row => row.Count)), 0);
        using var file = new TextParquet(table.Columns + 1, Math.Max(1, count));
        Span<byte> tag = stackalloc byte[48];
        foreach (var some in rows)
        {
            foreach (var row in some.Rows)
            {
                Utf8.TryWrite(tag, CultureInfo.InvariantCulture, $"{some.Tag ?? row.Count}", out var length);
                if (some.Time is { } time)
                    Utf8.TryWrite(tag, CultureInfo.InvariantCulture, $"{some.Tag!.Value} {time}", out length);

                for (var copies = some.Tag is null ? 1 : row.Count; copies > 0; copies--, next++)
                {
                    file.Add(0, next, tag[..length]);
                    file.AddValues(1, next, TextValues.Skip(row.Row));
                }
            }
        }

        return $"SELECT {table.Select} FROM read_parquet('{script.Input(file.Complete().ToArray())}', hive_partitioning = false) text"
            + (count == 0 ? " WHERE false" : "");
    }

    private async Task<KeyedCopies> CopiesAsync(StreamCode code, CancellationToken stop)
    {
        if (_copies.TryGetValue(code, out var known))
            return known;

        var (stream, plan, _) = SettingsOf(code);
        var origins = plan.Origins is null
            ? await FindOriginsAsync(code, stop)
            : JsonSerializer.Deserialize<CopyOrigins>(plan.Origins)!;
        var stored = await Task.WhenAll(origins.Tables.Select(
            async table => table with { Rows = await services.Documents(stream, stop).ReadAsync(plan.Copies[table.Name]) }));
        var copies = new KeyedCopies(stream, stored, planner.Follow(stored, origins.Folder, services.WatchTypes(code)), workers)
        {
            Fixed = code.IgnoresLaterRows ? [] : [.. stored.IntersectBy(origins.Fixed, table => table.Name)],
        };
        return _copies.GetOrAdd(code, copies);
    }

    /// <summary>A plan that 0.5.0 stored has only the rows of its copies, and can neither follow them nor wait.</summary>
    private async Task<CopyOrigins> FindOriginsAsync(StreamCode code, CancellationToken stop)
    {
        var (stream, plan, _) = SettingsOf(code);
        return plan.Copies.Count == 0 || code.IgnoresLaterRows
            ? new([.. plan.Copies.Keys.Select(name => new JoinedTable(name, []))], "")
            : new(await earlier.FindAsync(stream, code.Sql!, plan.Copies.Keys, stop), "") { Fixed = [.. plan.Copies.Keys] };
    }

    /// <summary>The copies without their rows, and the folder of their relative paths.</summary>
    private sealed record CopyOrigins(JoinedTable[] Tables, string Folder)
    {
        /// <summary>The names of <see cref="RowQuery.Fixed"/>.</summary>
        public string[] Fixed { get; init; } = [];
    }
}
