using System.Text;
using Cluster.Formats;

namespace Cluster.Silo.Files;

/// <summary>
/// Opens the text of files as UTF-8 without a byte-order mark, whatever they are stored as. Memory does not grow with the file.
/// </summary>
internal static class TextStream
{
    /// <summary>The text of the lines that a range owns; <paramref name="lines"/> are their bytes in the file.</summary>
    /// <exception cref="TableException">A workbook cannot be read.</exception>
    public static Stream Open(FileRange range, RangeStream lines)
    {
        var format = range.File.Format ?? TextFormat.Plain;
        Stream text = lines;
        if (format.IsWorkbook)
        {
            // A zip archive needs random access.
            lines.Dispose();
            text = range.File.Open();
        }

        if (format.IsCompressed)
        {
            text = Decompress(text, format, range.File.Path);
            text.ReadAtLeast(stackalloc byte[format.MarkBytes], format.MarkBytes, throwOnEndOfStream: false);
        }

        return format.CodePage == TextFormat.Plain.CodePage
            ? text
            : Encoding.CreateTranscodingStream(text, format.Encoding, new UTF8Encoding(false));
    }

    /// <summary>The decompressed bytes of a file. Those of a workbook must be seekable.</summary>
    public static Stream Decompress(Stream bytes, TextFormat format, string path) =>
        format.IsWorkbook ? WorkbookText.Open(bytes, path, format.Sheet)
        : format.IsZstd ? new ZstdText(bytes, path)
        : new GzipText(bytes, path);

    /// <summary>Returns the whole lines within a given number of bytes from the start of a file's text.</summary>
    public static byte[] Head(InputFile file, int bytes)
    {
        var all = new FileRange(file, 0, file.Length);
        using var text = Open(all, new RangeStream(all));
        var head = new byte[file.Format is { IsUtf8: false } ? bytes : Math.Min(bytes, file.Length + 1)];
        var read = text.ReadAtLeast(head, head.Length, throwOnEndOfStream: false);
        return head[..(read < head.Length ? read : head.AsSpan().LastIndexOfAny("\r\n"u8) + 1)];
    }
}
