using System.Globalization;
using System.Numerics;
using Cluster.Shared;

namespace Cluster.Dashboard.Components;

/// <summary>The chart of a query result or a view. Each row is one point with a unique label; rows are never added up.</summary>
public sealed class QueryChart
{
    private const int MaxKeys = 4;
    private const int MaxKeyLength = 200;

    private readonly IReadOnlyList<IReadOnlyList<object?>> _rows;
    private readonly List<int> _keys;
    private readonly int _time;

    private QueryChart(IReadOnlyList<string> columns, IReadOnlyList<IReadOnlyList<object?>> rows, List<int> keys, List<int> measures)
    {
        // A line would join the rows of different groups, so only times may vary, such as a window's start and end.
        var varying = keys.FindAll(i => rows.Any(row => !Equals(row[i], rows[0][i])));
        var isOverTime = varying is [var first, ..] && AreUnique(rows, [first])
            && varying.TrueForAll(i => rows.All(row => Time(row[i]) is not null));
        (_rows, _time, _keys) = (rows, isOverTime ? varying[0] : -1, isOverTime ? [.. keys.Except(varying.Skip(1))] : keys);
        By = string.Join(", ", _keys.Select(i => columns[i]));
        Measures = [.. measures.Select(i => (i, columns[i]))];
    }

    /// <summary>The names of the columns that label the points.</summary>
    public string By { get; }

    /// <summary>Whether the chart is a time series.</summary>
    public bool IsOverTime => _time >= 0;

    /// <summary>The columns that can be plotted, with their indexes.</summary>
    public IReadOnlyList<(int Column, string Name)> Measures { get; }

    /// <summary>Returns the chart, or null if the rows have no numeric column or no unique labels.</summary>
    public static QueryChart? Of(IReadOnlyList<string> columns, IReadOnlyList<IReadOnlyList<object?>> rows)
    {
        var filled = Enumerable.Range(0, columns.Count).Where(i => rows.Any(row => row[i] is not null)).ToList();
        var measures = filled.FindAll(i => All(i, CellText.IsNumber));
        var keys = filled.Except(measures).Where(i => All(i, value => CellText.Of(value).Length <= MaxKeyLength)).ToList();

        // An integer, such as a year, can be a group column too.
        while (keys.Count <= MaxKeys && !AreUnique(rows, keys))
        {
            if (measures is not [var next, _, ..] || !All(next, value => double.IsInteger(Number(value))))
                return null;

            keys = [.. keys.Append(next).Order()];
            measures.RemoveAt(0);
        }

        return keys.Count is 0 or > MaxKeys || measures.Count == 0 ? null : new QueryChart(columns, rows, keys, measures);

        bool All(int column, Func<object, bool> test) => rows.All(row => row[column] is not { } value || test(value));
    }

    /// <summary>Formats a number compactly, such as 1,234.5678. Very small and very large numbers use the table's format.</summary>
    public static string TextOf(object? value) => Number(value) is var number && (number == 0 || Math.Abs(number) is >= 0.0001 and < 1e15)
        ? number.ToString("#,0.####", CultureInfo.InvariantCulture)
        : LabelOf(value);

    /// <summary>Returns a point for each row. A time series is sorted by time.</summary>
    public IReadOnlyList<Point> Points(int column) =>
    [
        .. _rows.Select(row => new Point(
                LabelOf(row, _keys), IsOverTime ? Time(row[_time])!.Value : default, Number(row[column]), TextOf(row[column])))
            .OrderBy(point => point.At),
    ];

    private static bool AreUnique(IReadOnlyList<IReadOnlyList<object?>> rows, List<int> keys) =>
        rows.Select(row => LabelOf(row, keys)).All(new HashSet<string>().Add);

    private static string LabelOf(IReadOnlyList<object?> row, List<int> keys) => string.Join(" · ", keys.Select(i => LabelOf(row[i])));

    private static string LabelOf(object? value) => value switch
    {
        null => "NULL",
        "" => "(empty)",
        string text when text == "NULL" || text != text.Trim() => $"'{text}'",
        DateTime or DateTimeOffset => CellText.Of(value).Replace('T', ' '),
        _ => CellText.Of(value),
    };

    private static DateTime? Time(object? value) => value switch
    {
        DateTime time => time,
        DateTimeOffset time => time.UtcDateTime,
        DateOnly date => date.ToDateTime(TimeOnly.MinValue),
        _ => null,
    };

    private static double Number(object? value) =>
        value is BigInteger big ? (double)big : Convert.ToDouble(value ?? double.NaN, CultureInfo.InvariantCulture);

    /// <summary>A data point.</summary>
    /// <param name="Label">The values of the row's group columns.</param>
    /// <param name="At">The time, in a time series.</param>
    /// <param name="Value">The number, or NaN for NULL.</param>
    /// <param name="Text">The formatted number.</param>
    public sealed record Point(string Label, DateTime At, double Value, string Text);
}
