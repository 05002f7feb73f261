using Cluster.Formats;
using Cluster.Sql.Protocol;

namespace Cluster.Query;

/// <summary>A column of a table of CSV files.</summary>
/// <param name="Name">Its name in the first file.</param>
/// <param name="Type">A type that holds its values in all files.</param>
/// <param name="Places">Its position in each file.</param>
internal sealed record CsvColumn(string Name, string Type, IReadOnlyDictionary<CsvFile, int> Places)
{
    /// <summary>In each list, a type holds the values of those before it.</summary>
    private static readonly string[][] Widening =
        [["BIGINT", "DOUBLE"], ["DATE", ColumnReading.Timestamp, ColumnReading.TimestampWithZone]];

    /// <summary>Why the column cannot be read without an option; null if it can.</summary>
    public string? Refusal { get; } = Type == ColumnReading.Text
        ? null
        : Places.Select(place => place.Key.Refusal(place.Value, Name)).FirstOrDefault(reason => reason is not null);

    /// <summary>How the column is read for its target; null to read it as <see cref="Type"/>.</summary>
    public TypedColumn? Typed { get; private init; }

    /// <summary>Finds the columns of the first file in all files, by name.</summary>
    /// <param name="files">The files.</param>
    /// <param name="namesOf">The names of a file's columns.</param>
    /// <param name="types">The columns that are read for their targets.</param>
    /// <param name="warnings">Gets the warnings, each with its column.</param>
    /// <exception cref="QueryException">A file lacks a column.</exception>
    public static List<CsvColumn> Of(
        List<CsvFile> files, Func<CsvFile, string[]> namesOf, Dictionary<string, TypedColumn> types, List<(string?, string)> warnings)
    {
        const string Remedy = "To read all columns of all files: FROM read_csv('folder/*.csv', union_by_name = true).";
        var (names, first) = (namesOf(files[0]), files[0].Saved.Path);
        var places = Array.ConvertAll(names, _ => new Dictionary<CsvFile, int>());
        foreach (var file in files)
        {
            var own = namesOf(file).Index().ToDictionary(name => name.Item, name => name.Index, StringComparer.OrdinalIgnoreCase);
            foreach (var (column, name) in names.Index())
            {
                places[column][file] = own.Remove(name, out var place)
                    ? place
                    : throw new QueryException($"{file.Saved.Path} has no column '{name}', and {first} has. {Remedy}");
            }

            warnings.AddRange(own.Keys.Select(name =>
                ((string?)name, $"Column '{name}' of {file.Saved.Path} is left out: {first} lacks it. {Remedy}")));
        }

        var columns = names.Zip(places, (name, at) =>
        {
            var typed = types.GetValueOrDefault(name);
            var type = typed is { IsNumber: false } ? ColumnReading.Text : Widest(at.Select(place => place.Key.Type(place.Value)));
            return new CsvColumn(name, type, at) { Typed = typed };
        }).ToList();
        warnings.AddRange(columns.Where(column => column is { Type: ColumnReading.Text, Typed: not { IsNumber: false } })
            .Select(column => ((string?)column.Name, Text: column.Warning()))
            .Where(warning => warning.Text.Length > 0));
        return columns;
    }

    private static string Widest(IEnumerable<string?> all) => all.OfType<string>().Distinct().ToList() switch
    {
        [] => ColumnReading.Text,
        [var only] => only,
        var types => Array.Find(Widening, order => types.TrueForAll(order.Contains))?.Last(types.Contains) ?? ColumnReading.Text,
    };

    /// <summary>Explains why a column with numbers or dates is read as text; empty for an ordinary text column.</summary>
    private string Warning()
    {
        const string Remedy = "Correct the file, or convert the column in the query.";
        foreach (var (file, place) in Places)
        {
            if (file.Form(place).Doubt is { IsRefusal: false } doubt)
            {
                return $"{doubt.Describe(file.Saved.Path, Name)} " + (doubt.Kind != DoubtKind.CommaInValue ? Remedy
                    : $"For numbers: FROM read_csv({SqlText.Quoted(file.Saved.Path)}, decimal_separator = ',').");
            }
        }

        var typed = Places
            .FirstOrDefault(place => place.Key.Form(place.Value).Kind is ValueKind.Integer or ValueKind.Number or ValueKind.Date).Key;
        var other = Places.FirstOrDefault(place => place.Key.Form(place.Value).Kind == ValueKind.Text).Key;
        return typed is null || other is null
            ? ""
            : $"Column '{Name}' has numbers or dates in {typed.Saved.Path} and text in {other.Saved.Path}, and is read as text. {Remedy}";
    }
}
