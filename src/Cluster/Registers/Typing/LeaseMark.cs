using System.Text;
using Cluster.Shapes;

namespace Cluster.Registers.Typing;

/// <summary>
/// The id of a lease within a stored value. It has the form of one more <see cref="TypeShape"/>, after the value's own, which readers
/// of all versions pass over.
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

    /// <summary>Whether a value is the one before, written again by the same lease.</summary>
    public static bool IsRenewal(byte[]? before, byte[]? after) => Of(before) is not null && before.AsSpan().SequenceEqual(after);

    private static byte[] Encode(string lease) => new TypeShape(Word + lease, [new ShapePart(-1, 0, ValueKind.Other, false, 0)]).Encode();
}
