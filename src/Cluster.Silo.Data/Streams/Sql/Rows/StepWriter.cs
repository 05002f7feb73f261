using Cluster.Formats;
using Cluster.Silo.Sql.Planning;
using Cluster.Silo.Sql.Splitting;
using Cluster.Sql.Protocol;
using Cluster.Streams.Pipelines;

namespace Cluster.Silo.Streams.Sql.Rows;

/// <summary>The query of a step whose output is not yet known.</summary>
/// <param name="Sql">Gives the tag and some columns.</param>
/// <param name="Step">The step.</param>
/// <param name="Events">The source, if the step runs while its events are read.</param>
internal sealed record OpenStep(string Sql, RowStep Step, FollowedSource? Events = null)
{
    public OpenStep Select(IEnumerable<string> items, string rest = "", string tag = StepWriter.Tag) =>
        this with { Sql = $"SELECT {string.Join(", ", items.Prepend($"{tag} AS {StepWriter.Tag}"))} FROM ({Sql}) l {rest}" };
}

/// <summary>Collects the tables and steps of a <see cref="RowPlan"/>. Between steps, each value is the text that DuckDB gives it.</summary>
internal sealed class StepWriter(PlanningSession session)
{
    public const string Tag = "\"cluster tag\"";

    public List<RowTablePlan> Tables { get; } = [];

    public List<RowStep> Steps { get; } = [];

    public static string NameOf(int table) => FormattableString.Invariant($"\"cluster rows {table}\"");

    public static string TypeOf(ResultColumn column) => column.Type.Replace("\"NULL\"", "INTEGER", StringComparison.Ordinal);

    public static string Clause(string keyword, IEnumerable<string> items) =>
        string.Join(", ", items) is { Length: > 0 } list ? $"{keyword} {list}" : "";

    /// <summary>See <see cref="RowTablePlan.Select"/>.</summary>
    public static string SelectOf(IEnumerable<(string Name, string Type)> columns) =>
        string.Concat(columns.Select((column, i) => $", text.c{i + 1}::{column.Type} AS {column.Name}").Prepend($"text.c0 AS {Tag}"));

    /// <summary>
    /// An expression with the same text for equal values, or null if the type has none, as with 1 day and 24 hours. A key without that
    /// value only gathers more rows, since the query still compares it.
    /// </summary>
    public static string? KeyOf(string value, string type) =>
        type is "FLOAT" or "DOUBLE" ? $"CASE WHEN {value} = 0 THEN '0' WHEN isnan({value}) THEN 'nan' ELSE ({value})::VARCHAR END"
        : type is "TIME" or "BLOB" or "JSON" || KeyShuffle.HasOneText().IsMatch(type) ? value
        : null;

    public async Task<string[]> TypesAsync(string query, IEnumerable<string> values)
    {
        try
        {
            return [.. (await session.DescribeAsync($"SELECT {string.Join(", ", values.Append("1"))} FROM ({query})")).SkipLast(1)
                .Select(TypeOf)];
        }
        catch (TableException e)
        {
            throw Refusal.Of(
                $"one of its steps fails ({e.Message.Split('\n')[0]})",
                "Cast compared values to one type, name the fields of structs, and repeat expressions instead of their aliases.");
        }
    }

    public async Task<string[]> KeysAsync(string query, string[] columns) =>
        [.. columns.Zip(await TypesAsync(query, columns), KeyOf).OfType<string>()];

    public int AddTable(int keys, List<(string Name, string Type)> columns, RowExpiry expiry = RowExpiry.Never)
    {
        Tables.Add(new(keys, columns.Count, SelectOf(columns), expiry));
        session.Declare(Unquoted(NameOf(Tables.Count - 1)),
            [.. columns.Prepend((Tag, "VARCHAR")).Select(one => new ResultColumn(Unquoted(one.Item1), one.Item2))]);
        return Tables.Count - 1;

        static string Unquoted(string name) => name[1..^1].Replace("\"\"", "\"", StringComparison.Ordinal);
    }

    /// <summary>Spreads the rows of a table without keys over the silos, and over the runs of a step.</summary>
    public int KeyByRow(int table)
    {
        Tables[table] = Tables[table] with { IsKeyedByRow = true };
        return table;
    }

    /// <summary>Adds the step that passes on a table's rows by the clock.</summary>
    public void AddClock(int input, int output) => Steps.Add(new(RowStepKind.Clock, [KeyByRow(input)], output));

    /// <summary>Ends some steps in a new table, and returns its number.</summary>
    public async Task<int> EndAsync(List<OpenStep> steps, string[] keys, string? time, string[] columns, RowExpiry expiry)
    {
        var table = AddTable(keys.Length, [.. columns.Zip(await TypesAsync(steps[0].Sql, columns))], expiry);
        await EndAsync(steps, table, [.. keys, time, .. columns]);
        return table;
    }

    /// <summary>
    /// Ends some steps with the key, the time and the columns of a table. Binds them now, so that this cannot fail later.
    /// </summary>
    public async Task EndAsync(List<OpenStep> steps, int table, string?[] values)
    {
        var list = string.Join(", ", values.Select(value => $"({value ?? "NULL"})::VARCHAR"));
        foreach (var (sql, step, events) in steps)
        {
            var query = FormattableString.Invariant($"SELECT ['{table}', {Tag}, {list}] AS r FROM ({sql})");
            await TypesAsync(query, []);
            if (events is null)
                Steps.Add(step with { Output = table, Query = query });
            else
                events.Queries.Add(query);
        }
    }
}
