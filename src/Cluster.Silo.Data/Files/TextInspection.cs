using Cluster.Data;

namespace Cluster.Silo.Files;

/// <summary>Samples listed files before they are read, to detect their formats and reject those that are not text.</summary>
internal static class TextInspection
{
    private const int MaxNamed = 3;

    /// <summary>
    /// Returns the files with their formats. Unsplittable files come last. Silos of version 0.1 would split them, and this order keeps the
    /// numbers of the earlier splits the same.
    /// </summary>
    /// <param name="files">The files from <see cref="InputListing"/>.</param>
    /// <param name="encoding">The name of the encoding of files without a byte-order mark, or null.</param>
    /// <param name="cancellationToken">Cancels the inspection.</param>
    /// <exception cref="InputException">A file is an archive, uses an unsupported compression, or cannot be read.</exception>
    public static IReadOnlyList<InputFile> Inspect(
        IReadOnlyList<InputFile> files, string? encoding, CancellationToken cancellationToken = default) =>
        Inspect(files, encoding, null, cancellationToken);

    /// <summary>Inspects a table's files. An Excel sheet, by default the first, is also accepted and is read as CSV.</summary>
    /// <exception cref="InputException">A file is an archive, uses an unsupported compression, or cannot be read.</exception>
    public static IReadOnlyList<InputFile> InspectTable(
        IReadOnlyList<InputFile> files, string? encoding, string? sheet, CancellationToken cancellationToken = default) =>
        Inspect(files, encoding, new SheetChoice(sheet), cancellationToken);

    private static IReadOnlyList<InputFile> Inspect(
        IReadOnlyList<InputFile> files, string? encoding, SheetChoice? workbooks, CancellationToken cancellationToken)
    {
        var declared = encoding is null
            ? null
            : TextEncodings.Find(encoding) ?? throw new InputException($"This silo does not know the encoding '{encoding}'.");
        var inspected = new List<InputFile>(files.Count);
        var refused = new List<(InputFile File, string Name, string Remedy)>();
        var results = StoreInputs.InspectAll(files, file => (file.Inspect(declared, out var why, workbooks), why), cancellationToken);
        foreach (var (file, refusal) in results)
        {
            inspected.Add(file);
            if (refusal is var (name, remedy))
                refused.Add((file, name, remedy));
        }

        if (refused.Count > 0)
        {
            var all = string.Join(
                " ", refused.Take(MaxNamed).Select(file => $"The input file {file.File.Path} is {file.Name}. {file.Remedy}"));
            throw new InputException(
                refused.Count > MaxNamed ? $"{all} {refused.Count - MaxNamed:N0} more files are not text either." : all);
        }

        return [.. inspected.OrderBy(file => file.Format is { CanSplit: false })];
    }
}
