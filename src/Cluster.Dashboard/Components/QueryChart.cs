using System.Globalization;
using System.Numerics;
using Cluster.Shared;
using Cluster.Sql;

namespace Cluster.Dashboard.Components;

/// <summary>The chart of a query result: numbers by category or over time.</summary>
public sealed class QueryChart
{
    private readonly IReadOnlyList<IReadOnlyList<object?>> _rows;
    private readonly int _by;

    private QueryChart(
        IReadOnlyList<SqlColumn> columns, IReadOnlyList<IReadOnlyList<object?>> rows, int by, bool isOverTime, IReadOnlyList<int> figures)
    {
        (_rows, _by, IsOverTime) = (rows, by, isOverTime);
        By = columns[by].Name;
        Figures = [.. figures.Select(i => (i, columns[i].Name))];
    }

    /// <summary>The name of the category or time column.</summary>
    public string By { get; }

    /// <summary>Whether the chart is a time series.</summary>
    public bool IsOverTime { get; }

    /// <summary>The numeric columns, with their indexes in the result.</summary>
    public IReadOnlyList<(int Column, string Name)> Figures { get; }

    /// <summary>
    /// Returns a result's chart, or null. A chart needs two rows, a numeric column, and a column of strings or distinct times.
    /// </summary>
    public static QueryChart? Of(IReadOnlyList<SqlColumn> columns, IReadOnlyList<IReadOnlyList<object?>> rows)
    {
        if (rows.Count < 2)
        {
            return null;
        }

        var all = Enumerable.Range(0, columns.Count).ToList();
        var figures = all.FindAll(i => Holds(i, CellText.IsNumber));
        var times = all.FindIndex(
            i => Holds(i, value => Time(value) is not null) && rows.Select(row => Time(row[i])).Distinct().Count() == rows.Count);
        var by = times >= 0 ? times : all.FindIndex(i => Holds(i, value => value is string));
        return by < 0 || figures.Count == 0 ? null : new QueryChart(columns, rows, by, times >= 0, figures);

        bool Holds(int column, Func<object?, bool> kind) =>
            rows.Any(row => row[column] is not null) && rows.All(row => row[column] is null || kind(row[column]));
    }

    /// <summary>Returns a numeric column's points, without null or non-finite values. A time series is sorted by time.</summary>
    public IReadOnlyList<Point> Points(int column)
    {
        var points = _rows.Where(row => row[column] is not null && (row[_by] is not null || !IsOverTime))
            .Select(row => new Point(
                row[_by] is { } by ? CellText.Of(by) : "NULL", Time(row[_by]) ?? default, Number(row[column]!), Short(row[column]!)))
            .Where(point => double.IsFinite(point.Value));
        return [.. IsOverTime ? points.OrderBy(point => point.At) : points];
    }

    private static DateTime? Time(object? value) => value switch
    {
        DateTime time => time,
        DateTimeOffset time => time.UtcDateTime,
        DateOnly date => date.ToDateTime(TimeOnly.MinValue),
        _ => null,
    };

    /// <summary>Formats a number compactly, such as 1,234.57. Very small and very large numbers use the table's format.</summary>
    private static string Short(object value) =>
        Number(value) is var number && (number == 0 || Math.Abs(number) is >= 0.01 and < 1e15)
            ? number.ToString("#,0.##", CultureInfo.InvariantCulture)
            : CellText.Of(value);

    private static double Number(object value) =>
        value is BigInteger big ? (double)big : Convert.ToDouble(value, CultureInfo.InvariantCulture);

    /// <summary>A data point.</summary>
    /// <param name="Label">The category, or the formatted time.</param>
    /// <param name="At">The time.</param>
    /// <param name="Value">The number.</param>
    /// <param name="Text">The formatted number.</param>
    public sealed record Point(string Label, DateTime At, double Value, string Text);
}
