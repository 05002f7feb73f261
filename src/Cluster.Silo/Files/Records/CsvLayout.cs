using Cluster.Data;
using Cluster.Data.Pipelines;
using nietras.SeparatedValues;

namespace Cluster.Silo.Files.Records;

/// <summary>Where a CSV file has the columns of a record.</summary>
/// <param name="Separator">What separates values.</param>
/// <param name="Columns">For each property its column.</param>
/// <param name="Titles">The titles of the columns; empty when they have none.</param>
/// <param name="Skipped">How many rows there are before the first record: the titles, and what stands above them.</param>
internal sealed record CsvLayout(char Separator, int[] Columns, IReadOnlyList<string> Titles, int Skipped)
{
    private const int MostRowsAbove = 20;
    private static readonly char[] Separators = [',', ';', '\t', '|'];

    /// <summary>Finds out how a file is laid out by its first rows.</summary>
    /// <exception cref="CsvValueException">A property has no column.</exception>
    public static CsvLayout Find(byte[] text, int length, CsvOptions options, RecordShape shape)
    {
        CsvLayout? best = null;
        var (most, nearest) = (-1, Array.Empty<string>());
        foreach (var separator in options.Separator is { } given ? [given] : Separators)
        {
            using var reader = Open(text, length, separator);
            for (var row = 0; row < MostRowsAbove && reader.MoveNext(); row++)
            {
                var values = new string[reader.Current.ColCount];
                for (var i = 0; i < values.Length; i++)
                {
                    values[i] = reader.Current[i].ToString();
                }

                if (!options.HasTitles)
                {
                    if (values is [var hint] && hint.StartsWith("sep=", StringComparison.OrdinalIgnoreCase))
                    {
                        continue;
                    }

                    if (values.Length >= shape.Members.Count && values.Length > (best?.Titles.Count ?? 0))
                    {
                        best = new CsvLayout(separator, [.. Enumerable.Range(0, shape.Members.Count)], values, row);
                    }

                    (most, nearest) = values.Length > most ? (values.Length, values) : (most, nearest);
                    break;
                }

                var columns = shape.Members.Select(member => Array.FindIndex(values, value => Plain(value) == Plain(member.Name))).ToArray();
                if (Array.TrueForAll(columns, column => column >= 0) && values.Length > (best?.Titles.Count ?? 0))
                {
                    best = new CsvLayout(separator, columns, values, row + 1);
                    break;
                }

                var matches = columns.Count(column => column >= 0);
                (most, nearest) = matches > most || (matches == most && values.Length > nearest.Length) ? (matches, values) : (most, nearest);
            }
        }

        if (best is not null)
        {
            return options.HasTitles ? best : best with { Titles = [] };
        }

        throw options.HasTitles
            ? new CsvValueException(
                0,
                $"no row at its beginning has a title for {string.Join(", ", shape.Members.Where(member => !nearest.Any(value => Plain(value) == Plain(member.Name))).Select(member => member.Name))}. "
                + $"The titles are: {string.Join(", ", nearest)}. Name the properties after them, or set HasTitles to false if there are none.")
            : new CsvValueException(0, $"its first row has {nearest.Length} values, and the record {shape.Members.Count} properties.");
    }

    public static SepReader Open(byte[] text, int length, char separator) =>
        Sep.New(separator).Reader(options => options with { HasHeader = false, Unescape = true, Trim = SepTrim.Outer, DisableColCountCheck = true }).From(new MemoryStream(text, 0, length));

    /// <summary>What people know a property's column by.</summary>
    public string NameOf(int member, RecordShape shape) => Titles.Count > 0 ? $"'{Titles[Columns[member]]}'" : $"{Columns[member] + 1} ({shape.Members[member].Name})";

    /// <summary>A name without what differs between titles and properties.</summary>
    public static string Plain(string name) => string.Concat(name.Where(char.IsLetterOrDigit)).ToLowerInvariant();
}

/// <summary>A value does not fit its property. The message says why, for people.</summary>
internal sealed class CsvValueException(int member, string message) : Exception(message)
{
    public int Member { get; } = member;
}
