using System.Globalization;
using System.Text;

namespace Cluster.Formats;

/// <summary>The graph properties that a KONECT or Matrix Market file declares.</summary>
/// <param name="IsUndirected">Whether each edge leads in both directions.</param>
/// <param name="IsBipartite">Whether the first two columns number different vertices, each from 1.</param>
/// <param name="Size">The size of a matrix; null for KONECT.</param>
internal sealed record GraphHeader(bool IsUndirected, bool IsBipartite, MatrixSize? Size = null)
{
    /// <summary>Returns null for a file of neither format.</summary>
    /// <param name="text">The start of the file.</param>
    /// <param name="firstRow">The words of the first line that is not a comment.</param>
    /// <param name="path">The file, for errors.</param>
    /// <exception cref="TableException">The matrix does not represent a graph.</exception>
    public static GraphHeader? Read(ReadOnlySpan<byte> text, byte[][] firstRow, string path)
    {
        var line = text is [(byte)'%', ..] ? Encoding.UTF8.GetString(text[..Math.Max(text.IndexOfAny("\r\n"u8), 0)]) : "";
        return line.ToLowerInvariant().Split([' ', '\t', '%'], StringSplitOptions.RemoveEmptyEntries) switch
        {
            [("sym" or "asym" or "bip") and var kind, ..] and { Length: <= 2 } => new(kind != "asym", kind == "bip"),
            ["matrixmarket", "matrix", "coordinate", not "complex", ("general" or "symmetric") and var symmetry] =>
                OfMatrix(firstRow, symmetry == "symmetric", path),
            ["matrixmarket", .. var kind] => throw new TableException(
                $"{path} has the Matrix Market type '{string.Join(' ', kind)}'. "
                + "Save it as a coordinate matrix that is general or symmetric, and not complex."),
            _ => null,
        };
    }

    private static GraphHeader OfMatrix(byte[][] sizes, bool isSymmetric, string path) =>
        Array.ConvertAll(sizes, size => int.TryParse(size, CultureInfo.InvariantCulture, out var number) ? number : -1)
            is [>= 0 and var rows, >= 0 and var columns, >= 0 and var entries]
            ? new(isSymmetric || rows != columns, rows != columns, new(rows, columns, entries))
            : throw new TableException(
                $"{path} is a Matrix Market file. Below its comments, give the numbers of rows, columns and entries, each below 2^31.");
}

internal sealed record MatrixSize(int Rows, int Columns, int Entries);
