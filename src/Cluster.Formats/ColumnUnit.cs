namespace Cluster.Formats;

/// <summary>Checks that the numbers of a column can be added up: one currency at most, and percentages only among percentages.</summary>
/// <param name="known">The unit that the column is known to have: a percent or currency sign, or zero.</param>
internal struct ColumnUnit(char known)
{
    private bool _hasBare;

    /// <summary>The percent or currency sign seen so far, or zero.</summary>
    public char Sign { get; private set; } = known;

    /// <summary>Why a value was not accepted.</summary>
    public static string Mixed(ReadOnlySpan<char> text) =>
        $"'{text}' has another unit than other numbers of its column. Give each unit a column of its own, or read the column as text.";

    /// <summary>Records a number's unit. Returns false if it conflicts with an earlier one.</summary>
    /// <param name="unit">Its percent or currency sign, or zero.</param>
    /// <param name="isZero">Whether the number is zero, which is the same in every unit.</param>
    public bool Accepts(char unit, bool isZero)
    {
        // Accountants write the currency in the first row only, but 12 among percentages may be 12% or 1200%.
        _hasBare |= unit == default && !isZero;
        Sign = Sign == default ? unit : Sign;
        var mixesPercentages = _hasBare && Sign == '%';
        return (unit == default || unit == Sign) && !mixesPercentages;
    }

    /// <summary>Merges the units that another instance has seen. Returns false if they conflict.</summary>
    public bool Accepts(ColumnUnit other) => Accepts(default, !other._hasBare) & Accepts(other.Sign, isZero: true);
}
