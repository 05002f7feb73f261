using System.Globalization;
using System.Text.RegularExpressions;
using Cluster.Silo.Streams.Inputs.Postgres;
using Cluster.Sql.Protocol;

namespace Cluster.Silo.Streams.Outputs;

/// <summary>Finds what PostgreSQL would drop from a value without an error. Rounding to a column's scale is no loss, except to 0.</summary>
internal static partial class PostgresLoss
{
    /// <summary>Describes the loss, or returns null.</summary>
    public static string? Of(PostgresColumn column, string? text) => text is null ? null
        : column.Type is "date" or "date[]" && TimeOfDay().IsMatch(text)
            ? $"the date column {column.Name} would drop the time of day of {text}. Select the date alone, or use a timestamp column."
        : column.Type == "numeric" && IsRoundedToZero(text, column.Rounded)
            ? $"the column {column.Name} is {column.Rounded}, which would round {text} to 0. Round the value, or widen the column."
        : LostPartOf(column, text) is { } lost
            ? $"{column.Name} is {column.Type}, so {text} would lose {lost.Name}. If you intend that, convert the value first."
        : null;

    private static LostPart? LostPartOf(PostgresColumn column, string text) => column.Type switch
    {
        "time without time zone" => LostPart.Of(text, "TIME"),
        "real" => LostPart.Of(text, "FLOAT"),
        "double precision" => LostPart.Of(text, "DOUBLE"),
        _ => null,
    };

    private static bool IsRoundedToZero(string text, string type)
    {
        var comma = type.IndexOf(',', StringComparison.Ordinal);
        if (comma < 0 || !double.TryParse(text, CultureInfo.InvariantCulture, out var number) || number == 0)
            return false;

        var scale = int.Parse(type.AsSpan()[(comma + 1)..^1], CultureInfo.InvariantCulture);
        return Math.Abs(number) < 0.5 / Math.Pow(10, scale);
    }

    /// <summary>A date, and then a time with a digit other than 0.</summary>
    [GeneratedRegex(@"\d-\d\d[T ][0:.]*[1-9]")]
    private static partial Regex TimeOfDay();
}
