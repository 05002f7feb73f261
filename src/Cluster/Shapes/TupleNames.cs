using System.Reflection;
using System.Runtime.CompilerServices;

namespace Cluster.Shapes;

/// <summary>Reads tuple element names. They are not part of the type: the compiler records them on the member or parameter.</summary>
internal static class TupleNames
{
    private const int RestPosition = 7;

    /// <summary>The names of the elements of all tuples in a declaration, the outer ones first, or null.</summary>
    public static string[]? Of(ICustomAttributeProvider? declaration) =>
        declaration?.GetCustomAttributes(typeof(TupleElementNamesAttribute), inherit: false) is [TupleElementNamesAttribute names]
            ? [.. names.TransformNames.Select(name => name ?? "")]
            : null;

    /// <summary>How many names the compiler lists for a type.</summary>
    public static int CountIn(Type type) =>
        type.IsArray ? CountIn(type.GetElementType()!) : LengthOf(type) + type.GenericTypeArguments.Sum(CountIn);

    /// <summary>Returns the first name that has moved to another position, or null.</summary>
    public static string? Moved(ShapePart old, ShapePart next)
    {
        if (old.Elements is null || next.Elements is null)
            return null;

        var changed = old.Elements.Zip(next.Elements).Where(names => names.First != names.Second).ToList();
        return changed.Find(names => names.First.Length > 0 && changed.Exists(other => other.Second == names.First)).First;
    }

    private static int LengthOf(Type type) => !type.Name.StartsWith("ValueTuple`", StringComparison.Ordinal) ? 0
        : type.GenericTypeArguments.Length > RestPosition ? RestPosition + LengthOf(type.GenericTypeArguments[RestPosition])
        : type.GenericTypeArguments.Length;
}
