using System.Text.Json;

namespace Cluster.Sql.Protocol;

/// <summary>Some files of a table, or some lines of its only file, with the settings by which the whole query reads them.</summary>
/// <param name="Groups">The files.</param>
/// <param name="From">The slice has the lines that begin at this byte or after it; null for whole files.</param>
/// <param name="To">It ends before the first line that begins here or later; null for the end of the file.</param>
internal sealed record FileSlice(IReadOnlyList<FileGroup> Groups, long? From = null, long? To = null)
{
    /// <summary>The name under which a query reads the slice of its request.</summary>
    public const string Table = "cluster slice";

    /// <summary>The slices that this one consists of, in their order; null if it has groups of its own.</summary>
    public IReadOnlyList<FileSlice>? Pieces { get; init; }

    /// <summary>Joins slices.</summary>
    public static FileSlice Of(IReadOnlyList<FileSlice> pieces) => new(Groups: []) { Pieces = pieces };

    /// <summary>Whether a group is one uncompressed file in which the beginning of a row can be found.</summary>
    public static bool CanCut(FileGroup group) =>
        group.Files is [var file] && Path.GetExtension(file).ToUpperInvariant() is not (".GZ" or ".ZST") && group.Csv switch
        {
            null => group.Options.Contains("format = 'newline_delimited'", StringComparison.Ordinal),
            { HasQuotes: false } csv => char.IsAscii(csv.Quote ?? '"'),
            { Quote: { } quote, Comment: null } csv => char.IsAscii(quote) && char.IsAscii(csv.Delimiter) && (csv.Escape ?? quote) == quote,
            _ => false,
        };

    public string ToText() => JsonSerializer.Serialize(this);

    public static FileSlice Read(string text) => JsonSerializer.Deserialize<FileSlice>(text)!;
}
