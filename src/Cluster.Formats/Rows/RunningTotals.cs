using System.Text;

namespace Cluster.Formats;

/// <summary>Sums the rows of a file in order, and recognizes the labeled rows that repeat those sums.</summary>
internal sealed class RunningTotals
{
    /// <summary>A subtotal may cover this many earlier subtotals. A grand total covers any number.</summary>
    private const int MaxGroups = 256;

    // A file's decimal sign may be unknown yet, so each column is summed by both. Index 0 is the point, and 1 the comma.
    private readonly List<Sum>[] _sums = [[], []];

    /// <summary>The sums at the start of the file, and at each recent row of totals.</summary>
    private readonly List<Sum[][]> _starts = [[[], []]];

    /// <summary>Returns true for a row of totals. Adds any other row to the sums.</summary>
    public bool IsTotals(CsvTokenizer row)
    {
        if (TotalsRow.HasLabel(row) && _starts.Exists(start => Repeats(row, start, 0) || Repeats(row, start, 1)))
        {
            if (_starts.Count > MaxGroups)
                _starts.RemoveAt(1);
            _starts.Add(Array.ConvertAll(_sums, sums => sums.ToArray()));
            return true;
        }

        foreach (var (sign, sums) in _sums.Index())
        {
            for (var column = 0; column < row.Count; column++)
            {
                if (column == sums.Count)
                    sums.Add(Sum.None);
                if (Number(row[column], sign) is { } number)
                    sums[column] = sums[column].Plus(number);
            }
        }
        return false;
    }

    private static double? Number(ReadOnlySpan<byte> field, int sign)
    {
        if (NumberText.TryParse(field, sign == 1, out var number))
            return number;
        var mayHaveUnit = field.Length <= ColumnSurvey.MaxValueLength && field.ContainsAnyInRange((byte)'0', (byte)'9');
        return mayHaveUnit && new CsvNumbers(sign == 1, ';').TryParse(Encoding.UTF8.GetString(field), out number, out _) ? number : null;
    }

    /// <summary>The last decimal place of a number as it is written; 0 for an integer, which must be exact.</summary>
    private static double LastPlace(ReadOnlySpan<byte> field, int sign)
    {
        var mark = field.LastIndexOf(sign == 1 ? (byte)',' : (byte)'.');
        var places = field.LastIndexOfAnyInRange((byte)'0', (byte)'9') - mark + (field.Contains((byte)'%') ? 2 : 0);
        return mark < 0 ? 0 : Math.Pow(10, -places);
    }

    private bool Repeats(CsvTokenizer row, Sum[][] start, int sign)
    {
        var (hasSum, hasTellingSum, hasAverage) = (false, false, false);
        for (var column = 0; column < Math.Min(row.Count, _sums[sign].Count); column++)
        {
            var (all, before) = (_sums[sign][column], start[sign].ElementAtOrDefault(column));
            var count = all.Count - before.Count;
            if (count == 0 || !NumberText.IsNumber(row[column]))
                continue;
            if (Number(row[column], sign) is not { } number)
                return false;

            // A spreadsheet sums exact values, and saves them rounded.
            var tolerance = LastPlace(row[column], sign) * Math.Sqrt(count) + all.Magnitude * 1e-13;
            if (Math.Abs(all.Total - before.Total - number) <= tolerance)
                (hasSum, hasTellingSum) = (true, hasTellingSum || (count > 1 && number != 0));
            else if (number >= all.Min && number <= all.Max)
                hasAverage = true;
            else
                return false;
        }
        return hasAverage ? hasTellingSum : hasSum;
    }

    private readonly record struct Sum(long Count, double Rounded, double Lost, double Magnitude, double Min, double Max)
    {
        public static Sum None { get; } = new(0, 0, 0, 0, double.MaxValue, double.MinValue);

        public double Total => Rounded + Lost;

        // Kahan's summation keeps the error independent of the number of rows.
        public Sum Plus(double number)
        {
            var added = number + Lost;
            var rounded = Rounded + added;
            return new(
                Count + 1, rounded, added - (rounded - Rounded), Magnitude + Math.Abs(number), Math.Min(Min, number),
                Math.Max(Max, number));
        }
    }
}
