using System.Globalization;

namespace Cluster.Sql.Protocol;

/// <summary>A column of a text file, or a part of a nested one, with its inferred type and what a query does with it.</summary>
internal sealed class FileColumn(string name, SqlType type, bool isInferred = true)
{
    public const string Text = "VARCHAR";

    /// <summary>A double holds every number with this many digits.</summary>
    public const int DoubleDigits = 15;

    public string Name => name;

    public SqlType Type => type;

    /// <summary>False for a column of any other table. Only its name and type matter.</summary>
    public bool IsInferred => isInferred;

    public FileColumn[] Parts { get; } = [.. type.Children.Select(child => new FileColumn(child.Name, child) { IsPart = true })];

    /// <summary>Set for a column that holds the text of a type of PostgreSQL.</summary>
    public SourceType? SourceType { get; init; }

    /// <summary>For such a column, the first thing that the query does with it and that its text would get wrong.</summary>
    public string? WrongUse { get; set; }

    /// <summary>The types that the values are converted to.</summary>
    public HashSet<string> Targets { get; } = [];

    /// <summary>The types of the values that it is tested for equality with.</summary>
    public HashSet<string> ComparedWith { get; } = [];

    /// <summary>The columns of files that it is tested for equality with. They must all be read in the same way.</summary>
    public HashSet<FileColumn> Peers { get; } = [];

    /// <summary>Where the query's text names the column to compute with it, in bytes. A cast there can restore the inferred type.</summary>
    public HashSet<int> Computations { get; } = [];

    /// <summary>Whether the query needs the inferred type at a place where no cast can restore it.</summary>
    public bool NeedsInferredType { get; set; }

    /// <summary>Whether a result depends on what its values mean, and not only on their text. A cast says what they mean.</summary>
    public bool IsComputed { get; set; }

    /// <summary>Whether rows are grouped or matched by it.</summary>
    public bool IsKey { get; set; }

    /// <summary>Whether it is compared with a table's column whose type holds more than the inferred one. That type is a target.</summary>
    public bool IsCompared { get; set; }

    /// <summary>Whether it is compared with a table's text. With the inferred type, DuckDB would convert that text instead.</summary>
    public bool IsTextKey => IsCompared && ExactTarget == Text;

    /// <summary>Whether all its targets, and all values that it is tested for equality with, have one type.</summary>
    public bool HasOneTarget => Targets.Count == 1 && ComparedWith.IsSubsetOf(Targets);

    /// <summary>Whether an INSERT or a TRY_CAST converts it. These must see the values that do not fit.</summary>
    public bool HasCheckedTarget { get; set; }

    /// <summary>The rest of a warning that begins with the column's name.</summary>
    public string Conversion =>
        $"is read as {type.Text} and then converted to {ExactTarget}, so its values may differ from the file's text.";

    public bool IsTime => type.Text == "DATE" || type.Text.StartsWith("TIME", StringComparison.Ordinal);

    /// <summary>The target that holds more of the file's text than the inferred type does; null if there is none.</summary>
    public string? ExactTarget => Targets.Contains(Text) && IsMoreExact(Text) ? Text : Targets.FirstOrDefault(IsMoreExact);

    /// <summary>Whether the query keeps its meaning with the target's type, apart from <see cref="Computations"/>.</summary>
    public bool CanTakeTarget => !NeedsInferredType && (HasOneTarget || IsTextKey) && IsUsedWhole;

    private bool IsUsedWhole => Parts.Length == 0 || (!IsPart && !IsTakenApart);

    /// <summary>Whether the query selects a field or an element of it.</summary>
    public bool IsTakenApart { get; set; }

    private bool IsPart { get; init; }

    public static (int Precision, int Scale)? AsDecimal(string type) => type.Split('(', ',', ')') is ["DECIMAL", var all, var places, ""]
        ? (int.Parse(all, CultureInfo.InvariantCulture), int.Parse(places, CultureInfo.InvariantCulture))
        : null;

    /// <summary>A name in the form in which a result's column matches a property.</summary>
    public static string Normalize(string column) => string.Concat(column.Where(char.IsLetterOrDigit)).ToUpperInvariant();

    public IEnumerable<FileColumn> WithParts() => Parts.SelectMany(part => part.WithParts()).Prepend(this);

    /// <summary>The column's type, with other types for itself or for its innermost parts. Null keeps a type.</summary>
    public string Retyped(Func<FileColumn, string?> typeOf) => typeOf(this) ?? (WithParts().All(part => typeOf(part) is null)
        ? type.Text
        : type.With(leaf => typeOf(WithParts().First(part => part.Type == leaf)) ?? leaf.Text));

    /// <summary>Records that the values are stored in a column of the given type.</summary>
    public void StoreAs(SqlType target)
    {
        if (Parts.Length == 0 || target.Children.Count == 0)
        {
            Targets.Add(target.Text);
            HasCheckedTarget = true;
            return;
        }

        foreach (var part in Parts)
        {
            var byName = type.Kind == SqlType.Nesting.Struct && target.Kind == SqlType.Nesting.Struct;
            if (target.Children.FirstOrDefault(field => !byName || SqlText.IsSameName(field.Name, part.Name)) is { } same)
                part.StoreAs(same);
        }
    }

    /// <summary>Records that a computed result is stored. It inherits any precision loss of the inferred type.</summary>
    public void ComputeFor(SqlType target)
    {
        foreach (var part in WithParts().Where(part => part.Parts.Length == 0))
        {
            var exact = target.Leaves("").Select(inner => inner.Leaf.Text).Where(one => one != "BIGINT" && part.IsMoreExact(one)).ToList();
            part.Targets.UnionWith(exact);
            part.NeedsInferredType |= exact.Count > 0;
        }
    }

    /// <summary>Whether a type holds more of the file's text than the inferred type does.</summary>
    public bool IsMoreExact(string target) => target == Text
        ? type.Text != Text
        : type.Text is "DOUBLE" or "JSON" && (target is "BIGINT" or "DECIMAL" || AsDecimal(target)?.Precision > DoubleDigits);
}
