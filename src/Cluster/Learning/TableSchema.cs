using System.Globalization;

namespace Cluster.Learning;

/// <summary>The columns of a table. Its text has a line for each.</summary>
/// <param name="Columns">The columns in order.</param>
[GenerateSerializer, Immutable, Alias("Cluster.Learning.TableSchema")]
public sealed record TableSchema([property: Id(0)] IReadOnlyList<TableColumn> Columns)
{
    /// <summary>The warnings that concern no single column. Null from a silo that knows of none.</summary>
    [Id(1)]
    internal IReadOnlyList<string>? FileWarnings { get; init; }

    /// <summary>The column of that name. Upper and lower case count only where two names differ in nothing else.</summary>
    /// <exception cref="ArgumentException">There is no such column.</exception>
    public TableColumn Find(string name) =>
        Columns.FirstOrDefault(column => column.Name == name)
        ?? (Columns.Where(column => column.Name.Equals(name, StringComparison.OrdinalIgnoreCase)).ToList() is [var only] ? only : null)
        ?? throw new ArgumentException($"The table has no column '{name}'. Its columns are {string.Join(", ", Columns.Select(column => column.Name))}.", nameof(name));

    /// <inheritdoc/>
    public override string ToString() => string.Join(Environment.NewLine, Columns);
}

/// <summary>A column of a table.</summary>
/// <param name="Name">Its name.</param>
/// <param name="Kind">What it holds.</param>
/// <param name="Missing">How many rows have no value in it.</param>
/// <param name="Categories">The distinct texts of a category column, sorted; else empty.</param>
/// <param name="Distinct">How many different values it has; null for more than 1,000.</param>
[GenerateSerializer, Immutable, Alias("Cluster.Learning.TableColumn")]
public sealed record TableColumn(
    [property: Id(0)] string Name, [property: Id(1)] ColumnKind Kind, [property: Id(2)] long Missing, [property: Id(3)] IReadOnlyList<string> Categories,
    [property: Id(4)] int? Distinct)
{
    /// <summary>Whether a number of the column is no integer.</summary>
    [Id(5)]
    public bool HasFractions { get; init; }

    [Id(6)]
    internal string? Warning { get; init; }

    /// <inheritdoc/>
    public override string ToString()
    {
        var kind = Kind switch
        {
            ColumnKind.Category => $"{Categories.Count} categories",
            ColumnKind.Text => "text, not used",
            ColumnKind.Empty => "no values, not used",
            ColumnKind.RowNames => "row names, not used",
            _ => "number",
        };
        var missing = Missing > 0 && Kind is ColumnKind.Number or ColumnKind.Category ? string.Create(CultureInfo.InvariantCulture, $", {Missing:N0} missing") : "";
        return $"{(Name.Length > 0 ? Name : "(no name)")}: {kind}{missing}";
    }
}

/// <summary>What a column holds.</summary>
public enum ColumnKind
{
    /// <summary>Numbers; also percentages, amounts of money, and dates as the days since 1970-01-01.</summary>
    Number,

    /// <summary>One of up to 1,000 texts.</summary>
    Category,

    /// <summary>Too many texts for categories; in Parquet also times of day, lists and records. Such a column cannot be used.</summary>
    Text,

    /// <summary>No value in any row. Such a column cannot be used.</summary>
    Empty,

    /// <summary>The row numbers or names that R and pandas write. They are not used.</summary>
    RowNames,
}
