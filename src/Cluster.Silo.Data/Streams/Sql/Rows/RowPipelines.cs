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
internal sealed class RowPipelines(StreamServices services, ScriptWorkers workers) : IStepRunners
{
    private const long MaxOutputBytes = 512 << 20;

    private readonly ConditionalWeakTable<StreamCode, JoinedTable[]> _copies = [];

    /// <summary>Describes the stream, and stores its copies of tables.</summary>
    public async Task<StreamPlan> PlanAsync(
        string name, RowQuery query, StreamSink<string>? sink, StreamSink<DeadLetter>? deadLetters, TimeSpan? keep, CancellationToken stop)
    {
        var plan = query.Plan with { Copies = query.Copies.ToDictionary(copy => copy.Name, _ => $"{Guid.NewGuid():N}.table") };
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
            JsonSerializer.Deserialize<ContinuousPlan>(plan.Sources[source].Reading!)! with { Tables = await CopiesAsync(code, stop) },
            hasSink: false, workers)
        {
            MaxBlockBytes = MaxOutputBytes / 4,
        };
    }

    public StepRunner RunnerOf(StreamCode code) => async (step, rows, stop) =>
    {
        var (plan, script) = (SettingsOf(code).Plan, new SqlScript(MaxOutputBytes));
        foreach (var copy in (await CopiesAsync(code, stop)).Where(copy => step.Query.Contains(copy.Name, StringComparison.Ordinal)))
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

    private async Task<JoinedTable[]> CopiesAsync(StreamCode code, CancellationToken stop) => _copies.TryGetValue(code, out var known)
        ? known
        : _copies.GetOrAdd(code, await Task.WhenAll(SettingsOf(code).Plan.Copies.Select(
            async copy => new JoinedTable(copy.Key, await services.Documents(SettingsOf(code).Stream, stop).ReadAsync(copy.Value)))));
}
