namespace Cluster.Learning;

/// <summary>How the files of a table are written. What is not set is guessed from the first rows.</summary>
[GenerateSerializer, Immutable, Alias("Cluster.Learning.TableOptions")]
public sealed record TableOptions
{
    /// <summary>What stands between fields: an ASCII character such as <c>;</c>. Guessed among comma, semicolon, tab and bar.</summary>
    [Id(0)]
    public char? Separator { get; init; }

    /// <summary>The decimal sign, <c>.</c> or <c>,</c>.</summary>
    [Id(1)]
    public char? DecimalSign { get; init; }

    /// <summary>Whether the names of the columns come first. Columns without names are called 1, 2, 3 and so on.</summary>
    [Id(2)]
    public bool? HasHeader { get; init; }

    /// <summary>Texts that stand for a missing value, beside the empty field, NA, N/A, NaN, null, ? and others that pandas knows.</summary>
    [Id(3)]
    public IReadOnlyList<string> MissingValues { get; init; } = [];

    /// <summary>The names of columns whose numbers are categories, such as postal codes.</summary>
    [Id(4)]
    public IReadOnlyList<string> Categories { get; init; } = [];

    /// <summary>The encoding of files that have no byte-order mark, such as <c>windows-1252</c>. By default UTF-8, and UTF-16 where it is recognised.</summary>
    [Id(5)]
    public string? Encoding { get; init; }

    /// <summary>Whether 01/02/2024 is 1 February (true) or 2 January (false). Needed only where no date of the table settles it.</summary>
    [Id(6)]
    public bool? DayFirst { get; init; }

    /// <summary>The sheet of Excel workbooks. By default the first visible one with data.</summary>
    [Id(7)]
    public string? Sheet { get; init; }

    internal void Validate()
    {
        if (Separator is { } separator && (!char.IsAscii(separator) || separator is '"' or '\n' or '\r'))
        {
            throw new ArgumentException($"The separator '{separator}' is not an ASCII character that can stand between fields. Give one such as ; or a tab.");
        }

        if (DecimalSign is not (null or '.' or ','))
        {
            throw new ArgumentException($"The decimal sign '{DecimalSign}' is neither a point nor a comma.");
        }
    }
}
