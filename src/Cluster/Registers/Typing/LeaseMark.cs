using System.Text;
using Cluster.Shapes;

namespace Cluster.Registers.Typing;

/// <summary>
/// The lease ID within a stored value. It is encoded as an extra <see cref="TypeShape"/> after the value's own shapes, which readers of the
/// value skip.
/// </summary>
internal static class LeaseMark
{
    public const int IdLength = 24;

    private const string Word = "lease ";

    private static readonly byte[] Blank = Encode(new string('0', IdLength));

    /// <summary>Where the id begins: after the length of the shape's name, and the word.</summary>
    private static readonly int IdAt = 1 + Word.Length;

    public static byte[] Add(byte[] stored, string lease) => TypedValue.WithShape(stored, Encode(lease));

    /// <summary>The id of the value's lease; null when it has none, or there is no value.</summary>
    public static string? Of(ReadOnlySpan<byte> stored)
    {
        var shapes = TypedValue.ShapesOf(stored);
        if (shapes.Length <= Blank.Length)
            return null;
        var last = shapes[^Blank.Length..];
        return last.StartsWith(Blank.AsSpan(0, IdAt)) && last.EndsWith(Blank.AsSpan(IdAt + IdLength))
            ? Encoding.ASCII.GetString(last.Slice(IdAt, IdLength))
            : null;
    }

    /// <summary>Whether the same lease has rewritten the previous value unchanged.</summary>
    public static bool IsRenewal(byte[]? before, byte[]? after) => Of(before) is not null && before.AsSpan().SequenceEqual(after);

    private static byte[] Encode(string lease) => TypeShape.EncodeText(Word + lease);
}
