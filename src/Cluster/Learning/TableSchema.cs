using System.Globalization;

namespace Cluster.Learning;

/// <summary>The columns of a table. <c>ToString</c> returns one line per column.</summary>
/// <param name="Columns">The columns in order.</param>
[GenerateSerializer, Immutable, Alias("Cluster.Learning.TableSchema")]
public sealed record TableSchema([property: Id(0)] IReadOnlyList<TableColumn> Columns)
{
    /// <summary>The warnings that are not about a single column. Null for none.</summary>
    [Id(1)]
    internal IReadOnlyList<string>? FileWarnings { get; init; }

    [Id(2)]
    internal IReadOnlyList<string>? Files { get; init; }

    /// <summary>Finds a column by name. Case is ignored unless two column names differ only in case.</summary>
    /// <exception cref="ArgumentException">The column does not exist.</exception>
    public TableColumn Find(string name) =>
        Columns.FirstOrDefault(column => column.Name == name)
        ?? (Columns.Where(column => column.Name.Equals(name, StringComparison.OrdinalIgnoreCase)).ToList() is [var only] ? only : null)
        ?? throw new ArgumentException(
            $"The table has no column '{name}'. Its columns are {string.Join(", ", Columns.Select(column => column.Name))}.", nameof(name));

    /// <inheritdoc/>
    public override string ToString() => string.Join(Environment.NewLine, Columns);
}

/// <summary>A column of a table.</summary>
/// <param name="Name">The column name.</param>
/// <param name="Kind">The kind of values in the column.</param>
/// <param name="Missing">The number of rows that have no value in the column.</param>
/// <param name="Categories">The sorted, distinct values of a categorical column. Empty for other columns.</param>
/// <param name="Distinct">The number of distinct values, or null if there are more than 1,000.</param>
[GenerateSerializer, Immutable, Alias("Cluster.Learning.TableColumn")]
public sealed record TableColumn(
    [property: Id(0)] string Name, [property: Id(1)] ColumnKind Kind, [property: Id(2)] long Missing, [property: Id(
        3)] IReadOnlyList<string> Categories,
    [property: Id(4)] int? Distinct)
{
    /// <summary>Gets whether the column contains a number that is not an integer.</summary>
    [Id(5)]
    public bool HasFractions { get; init; }

    /// <summary>
    /// Gets whether the column is text for a <see cref="TfidfVectorizer"/>: it has many distinct strings of at least six words on average,
    /// or it is named in <see cref="TableOptions.Texts"/>.
    /// </summary>
    [Id(20)]
    public bool IsFreeText { get; init; }

    /// <summary>Gets whether the numbers of the column are dates. See <see cref="DateEncoder"/>.</summary>
    [Id(10)]
    public bool IsDate { get; init; }

    [Id(6)]
    internal string? Warning { get; init; }

    /// <summary>Why the column cannot be computed with, or null.</summary>
    [Id(21)]
    internal string? Refusal { get; init; }

    /// <inheritdoc/>
    public override string ToString()
    {
        var kind = Kind switch
        {
            _ when Refusal is not null => $"unclear. {Refusal}",
            _ when IsFreeText => "free text",
            ColumnKind.Category => $"{Categories.Count} categories",
            ColumnKind.Text => "text, not used",
            ColumnKind.Empty => "no values, not used",
            ColumnKind.RowNames => "row names, not used",
            ColumnKind.Tensor => "tensor",
            _ => "number",
        };
        var missing = Missing > 0 && Refusal is null && Kind is ColumnKind.Number or ColumnKind.Category
            ? string.Create(CultureInfo.InvariantCulture, $", {Missing:N0} missing")
            : "";
        return $"{(Name.Length > 0 ? Name : "(no name)")}: {kind}{missing}";
    }
}

/// <summary>The kind of values in a column.</summary>
public enum ColumnKind
{
    /// <summary>Numbers, including percentages, currency amounts, and dates as days since 1970-01-01.</summary>
    Number,

    /// <summary>Strings with up to 1,000 distinct values.</summary>
    Category,

    /// <summary>
    /// Strings with more distinct values. In Parquet files, also times of day, lists and records. Only a <see cref="TfidfVectorizer"/> and
    /// <see cref="HistGradientBoosting"/> can use such strings.
    /// </summary>
    Text,

    /// <summary>No row has a value. The column cannot be used.</summary>
    Empty,

    /// <summary>The row numbers or row names that R and pandas write. The column is not used.</summary>
    RowNames,

    /// <summary>An image or a sound: many numbers in each row.</summary>
    Tensor,
}
