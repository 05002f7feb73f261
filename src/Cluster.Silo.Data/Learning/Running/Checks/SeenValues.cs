namespace Cluster.Learning.Running;

/// <summary>The values that a column had in training. The names are stored in model files.</summary>
internal sealed record SeenValues(double Min, double Max, bool HasMissing, bool HasInfinity)
{
    private const string Far = "a value far outside the range of the training rows. The prediction may be far off.";
    private const string Gap = "no value, although every training row had one. The model guesses.";
    private const string Blank = "no value, nor has any other column of the model. The prediction says nothing about the row.";

    public static SeenValues Of(Training.ColumnRange range) =>
        new(range.Smallest, range.Largest, range.Missing > 0, range.FirstInfinite != long.MaxValue);

    /// <summary>Finds the cells that are unlike the training rows. Every program may predict, so no problem reveals the range.</summary>
    /// <param name="names">The model's columns.</param>
    /// <param name="columns">Its numbers and then its categories. A column without any value may be empty.</param>
    /// <param name="rows">The rows to check.</param>
    public static List<(int Row, string Column, string Problem)> Check(FeatureNames names, double[][] columns, IEnumerable<int> rows)
    {
        var found = new List<(int, string, string)>();
        var (numbers, seen) = (names.Numbers.Length, names.Seen ?? []);
        var knowsBlanks = seen is [{ HasMissing: true }] || (numbers == 0 && names.Categories.All(column => column.Categories is [.., ""]));
        foreach (var row in columns.Length == 0 ? [] : rows)
        {
            if (names.Texts is null && !knowsBlanks && IsBlank(columns, row))
            {
                found.Add((row, NameOf(0), Blank));
                continue;
            }

            for (var i = 0; i < seen.Length; i++)
            {
                if (columns[i].Length == 0)
                    continue;
                var value = columns[i][row];
                if (double.IsNaN(value) && !seen[i].HasMissing)
                    found.Add((row, NameOf(i), Gap));
                else if (i < numbers && seen[i].IsFar(value) && names.MissingNumbers?.Contains(value) != true)
                    found.Add((row, NameOf(i), Far));
            }
        }

        return found;

        string NameOf(int column) => column < numbers ? names.Numbers[column] : names.Categories[column - numbers].Name;
    }

    private static bool IsBlank(double[][] columns, int row)
    {
        foreach (var values in columns)
        {
            if (values.Length > 0 && !double.IsNaN(values[row]))
                return false;
        }

        return true;
    }

    // A value is far if its distance from the range exceeds the range's width.
    private bool IsFar(double value)
    {
        var width = Max - Min;
        var isSeenInfinity = HasInfinity && double.IsInfinity(value);
        return !isSeenInfinity && (value < Min - width || value > Max + width);
    }
}
