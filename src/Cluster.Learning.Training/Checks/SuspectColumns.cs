using System.Text.RegularExpressions;

namespace Cluster.Learning.Training;

/// <summary>Recognizes features that flatter a model, from a sample of rows in the order of the table.</summary>
internal sealed partial class SuspectColumns
{
    /// <summary>Fewer rows are often distinct or separable by chance.</summary>
    public const int MinRows = 50;

    private const int MinRowsOfClass = 10;

    /// <summary>Trees can separate a few codes although they are numbers.</summary>
    private const int MinCodes = 20;

    // How much the targets of neighboring values may differ, relative to those of two random rows.
    private const double MaxClassChanges = 0.02;
    private const double MaxRankChanges = 0.0005;

    private readonly double[] _target;
    private readonly bool _hasClasses;
    private readonly int _distinct;
    private readonly double _byChance;
    private readonly int[] _shuffled;

    public SuspectColumns(double[] target, bool hasClasses)
    {
        var (counts, ranks, rows) = (target.CountBy(value => value).ToList(), new Dictionary<double, double>(), 0.0);
        foreach (var (value, count) in counts.OrderBy(count => count.Key))
            (ranks[value], rows) = (rows + count / 2.0, rows + count);

        (_target, _hasClasses, _distinct) = (Array.ConvertAll(target, value => ranks[value]), hasClasses, counts.Count);
        _byChance = hasClasses
            ? 1 - counts.Sum(count => count.Value / rows * (count.Value / rows))
            : 2 * _target.Sum(rank => (rank - rows / 2) * (rank - rows / 2)) / rows;
        // In a file that is sorted by its target, rows with equal values would be neighbors of their own class.
        _shuffled = [.. Enumerable.Range(0, target.Length).OrderBy(row => SurveyPass.Scatter(row))];
    }

    /// <summary>Whether the target follows the order of the rows.</summary>
    public bool IsSorted => ChangesSlowly([.. Enumerable.Range(0, _target.Length).Select(row => (double)row)]);

    /// <summary>Whether a column has another integer in every row, and is unlikely to be a quantity such as a price.</summary>
    public static bool IsId(string name, double[] values)
    {
        var seen = new HashSet<double>();
        values = Array.FindAll(values, value => !double.IsNaN(value));
        if (values.Length < MinRows || !Array.TrueForAll(values, value => double.IsInteger(value) && seen.Add(value)))
            return false;

        var expectedRepeats = (double)values.Length * values.Length / (2 * (values.Max() - values.Min()));
        var isUniqueByDesign = expectedRepeats >= 5 || values.Length >= 5000;
        return isUniqueByDesign || IdName().IsMatch(name) || values.SequenceEqual(values.Order());
    }

    /// <summary>Whether a column is named like an ID or a postal code, and has many different integers.</summary>
    public static bool IsCode(string name, double[] values) => CodeName().IsMatch(name) && !CountName().IsMatch(name)
        && Array.TrueForAll(values, value => double.IsInteger(value) || double.IsNaN(value))
        && values.Distinct().Count() >= MinCodes;

    /// <summary>Whether a column of numbers is named like a point in time.</summary>
    public static bool IsTime(string name) => TimeName().IsMatch(name);

    /// <summary>Whether this column alone determines the target. A missing value counts as a value.</summary>
    public bool GivesTargetAway(double[] values, bool isCategory)
    {
        if (values.Length < MinRows || _distinct < 2)
            return false;
        if (_hasClasses && (MarksOneClass(values, isMissing: true) || MarksOneClass(values, isMissing: false)))
            return true;

        var (pairs, changes) = CompareNeighbors(values, isCategory);
        var (expected, needed) = (pairs * _byChance, _hasClasses && !isCategory ? _distinct - 1 : 0);
        return 2 * pairs >= values.Length
            && expected >= Math.Max(2 * MinRowsOfClass, 4 * needed)
            && changes - needed <= expected * (_hasClasses ? MaxClassChanges : MaxRankChanges);
    }

    /// <summary>Whether the targets of neighboring times differ less than half as much as those of two random rows.</summary>
    public bool ChangesSlowly(double[] times)
    {
        var (pairs, changes) = CompareNeighbors(times, isCategory: false);
        return times.Distinct().Count() >= MinCodes && pairs * _byChance >= MinRows && 2 * changes < pairs * _byChance;
    }

    /// <summary>Whether a tenth of the different rows occur several times, although their values would rarely coincide.</summary>
    /// <param name="columns">The features of the sample.</param>
    /// <param name="allRows">The number of rows that it was drawn from. A smaller sample has both of two copies less often.</param>
    public bool HasCopies(double[][] columns, long allRows)
    {
        // Rows of a few coarse values, such as grades, are often equal without being copies.
        if (!Array.Exists(columns, values => values.Distinct().Skip(MinRows).Any()))
            return false;
        var counts = CountRows([.. columns, _target]);
        var repeated = counts.Count(count => count > 1);
        if (repeated < Math.Max(MinRowsOfClass, 0.1 * counts.Count * _target.Length / allRows))
            return false;

        var random = new MersenneTwister(0);
        var mixed = CountRows(Array.ConvertAll(columns, values => Array.ConvertAll(random.Permutation(values.Length), row => values[row])));
        return _target.Length - counts.Count > 4 * (_target.Length - mixed.Count);
    }

    // How often each different row occurs.
    private static List<int> CountRows(double[][] columns) => Enumerable.Range(0, columns[0].Length)
        .CountBy(row => string.Join(' ', columns.Select(values => BitConverter.DoubleToInt64Bits(values[row]))))
        .Select(same => same.Value).ToList();

    // Sums how much the targets differ between rows that are next to each other in the order of a column.
    private (int Pairs, double Changes) CompareNeighbors(double[] values, bool isCategory)
    {
        var (order, pairs, changes) = (_shuffled.OrderBy(row => values[row]).ToArray(), 0, 0.0);
        foreach (var (row, next) in order.Zip(order.Skip(1)).Where(two => !isCategory || values[two.First].Equals(values[two.Second])))
        {
            var distance = Math.Max(0, Math.Abs(_target[row] - _target[next]) - (_hasClasses ? 0 : 1));
            (pairs, changes) = (pairs + 1, changes + (_hasClasses ? Math.Sign(distance) : distance * distance));
        }

        return (pairs, changes);
    }

    // Whether the rows with, or without, a value are nearly all rows of one class and no others.
    private bool MarksOneClass(double[] values, bool isMissing)
    {
        double[] marked = [.. _target.Where((_, row) => double.IsNaN(values[row]) == isMissing)];
        return Math.Min(marked.Length, values.Length - marked.Length) >= MinRowsOfClass
            && !marked.AsSpan().ContainsAnyExcept(marked[0])
            && marked.Length >= 0.9 * _target.AsSpan().Count(marked[0]);
    }

    [GeneratedRegex(@"(?i:(^|[\W_])(id|key|no|nr|number))$|(Id|ID|Key|No|Number)$")]
    private static partial Regex IdName();

    [GeneratedRegex(@"(?i:(^|[\W_])(id|key|code|sku|zip|zipcode|postcode|postalcode|plz))$|[a-z](Id|ID|Key|Code|Zip)$")]
    private static partial Regex CodeName();

    [GeneratedRegex(@"(?i:^(n|num|count|total)[\W_]|[\W_](of|per)[\W_][a-z]+$)|[a-z](Of|Per)[A-Z][a-z]+$")]
    private static partial Regex CountName();

    [GeneratedRegex(@"(?i:^(year|month|week|day|date|time|timestamp|period)$)")]
    private static partial Regex TimeName();
}
