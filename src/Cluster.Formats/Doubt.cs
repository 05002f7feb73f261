namespace Cluster.Formats;

/// <summary>Why the meaning of a column is uncertain.</summary>
internal enum DoubtKind
{
    /// <summary>All numbers are like 1,234, or like 1.234 beside semicolons.</summary>
    DecimalSign,

    /// <summary>All dates are like 01/02/2024.</summary>
    DateOrder,

    /// <summary>A comma-separated file has values like "1,2": pairs, or numbers with a decimal comma.</summary>
    CommaInValue,

    /// <summary>The numbers have different currencies, or only some are percentages.</summary>
    MixedUnits,

    /// <summary>Most values are numbers or dates of one form, and some are not.</summary>
    StrayText,

    /// <summary>A value is one of the <see cref="BrokenCells"/>.</summary>
    BrokenCell,

    /// <summary>A row ends before the column.</summary>
    CutOff,
}

/// <summary>A value and its line in the file.</summary>
internal sealed record Example(long Line, string Value);

/// <summary>A value that makes its column uncertain. Readers show such a column, and refuse to compute with it.</summary>
internal sealed record Doubt(DoubtKind Kind, long Line, string Value)
{
    /// <summary>Whether the column cannot be read without an option. Otherwise it can be looked at as text.</summary>
    public bool IsRefusal => Kind is DoubtKind.DecimalSign or DoubtKind.DateOrder;

    /// <summary>The option that settles the doubt; null if the file must be corrected.</summary>
    public ReadOption? Option => Kind switch
    {
        DoubtKind.DecimalSign or DoubtKind.CommaInValue => ReadOption.DecimalSign,
        DoubtKind.DateOrder => ReadOption.DateOrder,
        _ => null,
    };

    /// <summary>The cause and its place. Each reader adds its own remedy.</summary>
    public string Describe(string path, string column) => Kind == DoubtKind.CutOff
        ? $"Line {Line} of {path} ends before column '{column}'. Complete the row, or remove it."
        : $"Column '{column}' has '{Value}' in line {Line} of {path}{Cause(WorkbookText.IsWorkbook(path))}";

    private string Cause(bool isWorkbook) => Kind switch
    {
        DoubtKind.DecimalSign => ", and no other number tells whether the decimal sign is a comma or a point.",
        DoubtKind.DateOrder => ", and no other date tells the order of day, month and year.",
        DoubtKind.CommaInValue when isWorkbook => ", which is a text cell of the workbook. If it is a number, convert the cell to one.",
        DoubtKind.CommaInValue => ". In a comma-separated file that may be a list, or a number with a decimal comma.",
        DoubtKind.MixedUnits => ", whose unit differs from that of other numbers.",
        DoubtKind.BrokenCell => $". {BrokenCells.Explain(Value)}",
        _ => ", which does not fit the numbers or dates in its other rows.",
    };
}
