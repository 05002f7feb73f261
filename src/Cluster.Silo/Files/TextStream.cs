using System.Text;

namespace Cluster.Silo.Files;

/// <summary>Opens the text of files as UTF-8 without a byte-order mark, whatever they are stored as. Memory does not grow with the file.</summary>
internal static class TextStream
{
    /// <summary>The text of the lines that a range owns; <paramref name="lines"/> are their bytes in the file.</summary>
    public static Stream Open(FileRange range, RangeStream lines)
    {
        var format = range.File.Format ?? TextFormat.Plain;
        Stream text = lines;
        if (format.IsGzip)
        {
            text = new GzipText(text, range.File.Path);
            text.ReadAtLeast(stackalloc byte[format.MarkBytes], format.MarkBytes, throwOnEndOfStream: false);
        }

        return format.CodePage == TextFormat.Plain.CodePage ? text : Encoding.CreateTranscodingStream(text, format.Encoding, new UTF8Encoding(false));
    }

    /// <summary>The decompressed bytes of a file.</summary>
    public static Stream Decompress(InputFile file) => new GzipText(new RangeStream(new FileRange(file, 0, file.Length)), file.Path);
}
