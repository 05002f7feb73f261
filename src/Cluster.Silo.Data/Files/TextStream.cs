using Cluster.Formats;

namespace Cluster.Silo.Files;

/// <summary>Opens the text of input files, which is not yet validated. Memory does not grow with the file.</summary>
internal static class TextStream
{
    /// <summary>The text of the lines that a range owns; <paramref name="lines"/> are their bytes in the file.</summary>
    /// <exception cref="TableException">A workbook cannot be read.</exception>
    public static Stream Open(FileRange range, RangeStream lines)
    {
        var (file, format) = (range.File, range.File.Format);
        if (format.Container != TextContainer.Workbook)
            return format.IsCompressed ? format.Open(lines, file.Path) : format.Decode(lines);

        // A zip archive needs random access.
        lines.Dispose();
        return format.Open(file.Open(), file.Path);
    }

    /// <summary>The text of a whole file.</summary>
    public static Stream Open(InputFile file)
    {
        var all = new FileRange(file, 0, file.Length);
        return Open(all, new RangeStream(all));
    }

    /// <summary>Returns the whole lines within a given number of bytes from the start of a file's text.</summary>
    public static byte[] Head(InputFile file, int bytes)
    {
        using var text = Open(file);
        var head = new byte[file.Format.IsPlain ? Math.Min(bytes, file.Length + 1) : bytes];
        var read = text.ReadAtLeast(head, head.Length, throwOnEndOfStream: false);
        return head[..(read < head.Length ? read : head.AsSpan().LastIndexOfAny("\r\n"u8) + 1)];
    }
}
