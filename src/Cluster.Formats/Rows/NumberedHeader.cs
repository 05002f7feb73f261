using System.Globalization;

namespace Cluster.Formats;

/// <summary>Judges a first row whose numbers may be the names of columns.</summary>
internal static class NumberedHeader
{
    private const int FewRows = 2;

    /// <summary>Whether a row has years, as in <c>2023,2024</c> or <c>city,2020,2025</c>, and the next row does not.</summary>
    public static bool HasYears(byte[][] first, byte[][] next)
    {
        var years = Numbers(first);
        var isSeries = CountsUp(years) || (!NumberText.IsNumber(first[0]) && years.TrueForAll(year => year % 5 == 0));
        return years.Count > 1 && isSeries && AreYears(years) && !Numbers(next).TrueForAll(number => number is >= 1800 and <= 2200);
    }

    /// <summary>Whether a row that could be data stands out from the rows below it, as pandas' header <c>,0,1,2</c> does.</summary>
    public static bool IsPossible(byte[][] first, List<byte[][]> data)
    {
        var numbers = Numbers(first);
        if (numbers.Count == 0 || data.Count < FewRows)
            return false;

        // Only a header leaves the corner above an index empty.
        if (first[0].Length == 0 && first.Skip(1).All(field => field.Length > 0) && data.TrueForAll(row => row[0].Length > 0))
            return true;
        if (AreYears(numbers))
            return !data.Exists(row => row.Any(field => NumberText.TryParse(field, false, out var number) && number is > 1000 and < 4000));
        if (numbers is not [0 or 1, _, ..] || !CountsUp(numbers) || CountsUp(Numbers(data[0])))
            return false;

        var hasLabel = !NumberText.IsNumber(first[0]);
        var isLongEnough = numbers.Count >= (numbers[0] == 0 || hasLabel ? 3 : 4);
        return isLongEnough || Enumerable.Range(hasLabel ? 1 : 0, numbers.Count).Any(column =>
            data.Count > FewRows && data.TrueForAll(row => row.Length > column && Integer(row[column]) is null));
    }

    private static bool AreYears(List<long?> numbers) => numbers.TrueForAll(number => number is >= 1900 and <= 2100)
        && numbers.Zip(numbers.Skip(1)).All(pair => pair.First < pair.Second);

    private static bool CountsUp(List<long?> numbers) =>
        numbers.Count > 0 && numbers.Index().All(number => number.Item is not null && number.Item == numbers[0] + number.Index);

    private static long? Integer(byte[] field) => long.TryParse(field, CultureInfo.InvariantCulture, out var number) ? number : null;

    /// <summary>The numbers of a row; null for one that is not an integer.</summary>
    private static List<long?> Numbers(byte[][] row) => [.. row.Where(field => NumberText.IsNumber(field)).Select(Integer)];
}
