using System.Buffers.Text;
using System.Globalization;
using System.Text.Json;
using Cluster.Data.Pipelines;

namespace Cluster.Streams.Pipelines;

/// <summary>Rows for a step, and their tag.</summary>
/// <param name="Input">The index among the step's inputs.</param>
/// <param name="Rows">The rows. Without a tag, each is given once and tagged with its count.</param>
/// <param name="Tag">The tag.</param>
/// <param name="Time">See <see cref="RowStep.IsOrdered"/>.</param>
internal readonly record struct StepRows(int Input, CountedRow[] Rows, long? Tag = null, long? Time = null);

/// <summary>A row that a step gives for a table. <paramref name="Time"/> is the row's own in an ordered step, and otherwise 0.</summary>
internal readonly record struct StepLine(int Table, long? Tag, long Time, CountedRow Row);

/// <summary>Runs a step. Returns its lines, or the error that some value caused.</summary>
internal delegate Task<(byte[] Lines, string? Error)> StepRunner(RowStep step, List<StepRows> rows, CancellationToken cancellationToken);

/// <summary>Gives the streams of a silo access to DuckDB.</summary>
internal interface IStepRunners
{
    StepRunner RunnerOf(StreamCode code);

    /// <summary>Returns a number that changes with the tables that a stream joins, or null while they cannot be read.</summary>
    Task<long?> StampAsync(StreamCode code, CancellationToken cancellationToken);

    /// <summary>Returns the problem if a joined table has changed and the result cannot follow it, or null.</summary>
    Task<string?> FindChangeAsync(StreamCode code, CancellationToken cancellationToken);
}

/// <summary>Reads the output of a step. Each line is a JSON object with one list of strings: table, tag, key and row.</summary>
internal static class StepLines
{
    public static List<StepLine> Read(ReadOnlySpan<byte> lines, RowPlan plan)
    {
        var (read, values, unescaped) = (new List<StepLine>(), new RowWriter(), Array.Empty<byte>());
        for (var json = new Utf8JsonReader(lines, new JsonReaderOptions { AllowMultipleValues = true }); json.Read();)
        {
            if (json.TokenType == JsonTokenType.String && json.ValueIsEscaped)
            {
                unescaped = unescaped.Length < json.ValueSpan.Length ? new byte[2 * json.ValueSpan.Length] : unescaped;
                TextValues.Write(values, unescaped.AsSpan(0, json.CopyString(unescaped)));
            }
            else if (json.TokenType == JsonTokenType.String)
            {
                TextValues.Write(values, json.ValueSpan);
            }
            else if (json.TokenType == JsonTokenType.Null)
            {
                values.Write(TextValues.Null);
            }
            else if (json.TokenType == JsonTokenType.EndArray)
            {
                read.Add(LineOf(values.Written, plan));
                values.Length = 0;
            }
        }

        return read;
    }

    private static StepLine LineOf(ReadOnlySpan<byte> values, RowPlan plan)
    {
        var table = int.Parse(TextValues.First(values), CultureInfo.InvariantCulture);
        var tags = TextValues.First(TextValues.Skip(values));
        long? tag = Utf8Parser.TryParse(tags, out long number, out var length) ? number : null;
        var time = length < tags.Length ? long.Parse(tags[length..], CultureInfo.InvariantCulture) : 0;

        values = TextValues.Skip(values, 2);
        var row = TextValues.Skip(values, plan.Tables[table].Keys);
        var isHashed = table == plan.Result ? row.Length == values.Length : plan.Tables[table].IsKeyedByRow;
        var key = isHashed ? CountedRow.HashOf(row) : values[..^row.Length].ToArray();
        return new(table, tag, time, new(key, row.ToArray(), 1));
    }
}
