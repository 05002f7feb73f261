using System.Text;

namespace Cluster.Formats;

/// <summary>The texts of cells that should have a value and do not. Unlike a missing value, they must not be left out of a sum.</summary>
internal static class BrokenCells
{
    /// <summary>Stands for a workbook's formula that was saved without a result.</summary>
    public const string Uncalculated = "#UNCALCULATED!";

    /// <summary>Stands for the lower rows of a merged number, which may count once or for each row.</summary>
    public const string Merged = "#MERGED!";

    public static bool Contains(ReadOnlySpan<char> field) =>
        field is "#REF!" or "#NAME?" or "#VALUE!" or "#NUM!" or "#NULL!" or "#SPILL!" or "#CALC!" or Uncalculated or Merged;

    public static bool Contains(ReadOnlySpan<byte> field) =>
        field is [(byte)'#', .., (byte)'!' or (byte)'?'] && Contains(Encoding.UTF8.GetString(field));

    /// <summary>The cause and the remedy.</summary>
    public static string Explain(string value) => value switch
    {
        Uncalculated => "It is a formula without a result. Open the workbook in a spreadsheet, and save it.",
        Merged => "It is a number that is merged over several rows, and may count once or for each. Unmerge the cells.",
        _ => "It is the error of a formula. Correct the formula, or empty the cell.",
    };
}
