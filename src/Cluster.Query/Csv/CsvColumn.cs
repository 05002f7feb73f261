using Cluster.Formats;
using DuckDB.NET.Data;
using Traits = Cluster.Formats.ColumnSurvey.Traits;

namespace Cluster.Query;

/// <summary>A column of a table of CSV files.</summary>
/// <param name="Name">Its name in the first file that has it.</param>
/// <param name="Places">Its position in each file that has it. In the others it is NULL.</param>
internal sealed record CsvColumn(string Name, Dictionary<CsvFile, int> Places)
{
    /// <summary>In each list, a type holds the values of those before it.</summary>
    private static readonly string[][] Widening =
    [
        ["BIGINT", "DOUBLE"],
        ["DATE", ColumnReading.Timestamp, ColumnReading.Nanoseconds, ColumnReading.TimestampWithZone],
        ["TIME", "INTERVAL"],
    ];

    /// <summary>A type that holds its values in all files.</summary>
    public string Type { get; init; } = ColumnReading.Text;

    /// <summary>Why the column cannot be read without an option; null if it can.</summary>
    public string? Refusal { get; init; }

    /// <summary>Why no query may compute with the column; null if any may.</summary>
    public string? Doubt { get; init; }

    /// <summary>How the column is read for its target; null to read it as <see cref="Type"/>.</summary>
    public TypedColumn? Typed { get; private init; }

    /// <summary>Finds the columns of all files, by name.</summary>
    /// <param name="database">The query's connection.</param>
    /// <param name="files">The files.</param>
    /// <param name="namesOf">The names of a file's columns.</param>
    /// <param name="table">The options, and the columns that are read for their targets.</param>
    /// <exception cref="QueryException">An option names a column that does not exist.</exception>
    public static List<CsvColumn> Of(DuckDBConnection database, List<CsvFile> files, Func<CsvFile, string[]> namesOf, FoundFiles table)
    {
        var found = new OrderedDictionary<string, CsvColumn>(StringComparer.OrdinalIgnoreCase);
        var given = table.Options.Texts("names");
        foreach (var file in files)
        {
            var own = namesOf(file);
            foreach (var (place, name) in given.Concat(own.Skip(given.Length)).Index())
            {
                found.TryAdd(name, new CsvColumn(name, []));
                if (place >= own.Length || !found[name].Places.TryAdd(file, place))
                    throw new QueryException($"The option names does not fit the columns of {file.Saved.Path}. Name each at most once.");
            }
        }

        var declared = new DeclaredTypes(database, table.Options, [.. found.Keys], files[0].Saved.Path);
        var mayBeRenamed = table.Options.Flag("union_by_name") != true;
        return [.. found.Values.Select(column => column.Inferred()).Select(column =>
        {
            column = column with { Doubt = column.Doubt ?? (mayBeRenamed ? column.Renaming(files, found.Values) : null) };
            return declared.Of(column) is { } typed
                ? (column with { Doubt = null, Refusal = typed.IsNumber ? column.OwnDoubt() : null }).As(typed)
                : column.As(table.Types.GetValueOrDefault(column.Name));
        })];
    }

    private static string Widest(IEnumerable<string?> all) => all.OfType<string>().Distinct().ToList() switch
    {
        [] => ColumnReading.Text,
        [var only] => only,
        var types => Array.Find(Widening, order => types.TrueForAll(order.Contains))?.Last(types.Contains) ?? ColumnReading.Text,
    };

    private CsvColumn As(TypedColumn? typed) => typed is { IsNumber: false }
        ? this with { Typed = typed, Type = ColumnReading.Text, Refusal = null }
        : this with { Typed = typed };

    private string? OwnDoubt() => Places.Select(place => place.Key.Doubt(place.Value, Name)).FirstOrDefault(doubt => doubt is not null);

    private CsvColumn Inferred()
    {
        var all = new ColumnSurvey();
        foreach (var (file, place) in Places)
            all.Merge(file.Survey(place));

        var type = Widest(Places.Select(place => place.Key.Type(place.Value)));
        if (type == ColumnReading.Text)
            return this with { Doubt = OwnDoubt() ?? (all.HasCodes ? null : Mixture()) };

        var losesDigits = type == "DOUBLE" && (all.Seen & (Traits.ManyDigits | Traits.Floating)) == Traits.ManyDigits;
        return this with
        {
            Type = losesDigits ? ColumnReading.Exact(all.WholeDigits + all.FractionDigits, all.FractionDigits) : type,
            Refusal = OwnDoubt(),
        };
    }

    /// <summary>The doubt of a column that has numbers or dates in one file, and text in another.</summary>
    private string? Mixture()
    {
        var typed = Places
            .FirstOrDefault(place => place.Key.Form(place.Value).Kind is ValueKind.Integer or ValueKind.Number or ValueKind.Date).Key;
        var (other, at) = Places.FirstOrDefault(place => place.Key.Form(place.Value).Kind == ValueKind.Text);
        return typed is null || other?.Survey(at).NoNumber is not { } text ? null
            : $"Column '{Name}' has numbers or dates in {typed.Saved.Path}, and '{text.Value}' in line {text.Line} of {other.Saved.Path}. "
                + ColumnDoubt.Remedy(Name);
    }

    /// <summary>The doubt of a column that a file lacks, while it has another one in its place.</summary>
    private string? Renaming(List<CsvFile> files, IEnumerable<CsvColumn> columns) => (
        from file in files
        where !Places.ContainsKey(file)
        from other in columns
        where other.Places.ContainsKey(file) && !other.Places.Keys.Any(Places.ContainsKey)
        select $"{file.Saved.Path} has no column '{Name}', but has '{other.Name}', which may be the same. Rename one. "
            + "If they differ, use read_csv(path, union_by_name = true).").FirstOrDefault();
}
