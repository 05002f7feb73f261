using System.Collections.Generic;
using System.Linq;
using Microsoft.CodeAnalysis;

namespace Cluster.Analyzers;

/// <summary>
/// Determines which types can be sent to the silos, following the rules of <c>CodecSet</c>. Uncertain types are accepted, because the
/// pipeline checks them again when it starts.
/// </summary>
internal static class Sending
{
    private static readonly HashSet<string> Values =
    [
        "System.DateTimeOffset", "System.DateOnly", "System.TimeOnly", "System.TimeSpan", "System.Guid", "System.Globalization.CultureInfo",
    ];

    private static readonly HashSet<string> Generics =
    [
        "System.Nullable", "System.ValueTuple", "System.Tuple", "System.Collections.Generic.KeyValuePair",
        "System.Collections.Generic.List", "System.Collections.Generic.HashSet",
        "System.Collections.Generic.Dictionary", "System.Collections.Generic.IEnumerable", "System.Collections.Generic.IReadOnlyCollection",
        "System.Collections.Generic.IReadOnlyList",
        "System.Collections.Generic.ICollection", "System.Collections.Generic.IList", "System.Collections.Generic.ISet",
        "System.Collections.Generic.IReadOnlySet",
        "System.Collections.Generic.IDictionary", "System.Collections.Generic.IReadOnlyDictionary",
    ];

    /// <summary>Why values of a type cannot be sent, or null.</summary>
    public static string? Obstacle(ITypeSymbol type) => Obstacle(type, new HashSet<ITypeSymbol>(SymbolEqualityComparer.Default));

    private static string? Obstacle(ITypeSymbol type, HashSet<ITypeSymbol> seen)
    {
        if (!seen.Add(type) || type.TypeKind is TypeKind.Enum or TypeKind.TypeParameter or TypeKind.Error)
            return null;

        if (type is IArrayTypeSymbol array)
            return array.Rank > 1 ? "arrays of several dimensions cannot be sent" : Obstacle(array.ElementType, seen);

        if (type.SpecialType is SpecialType.System_Object)
            return "the type object does not describe its contents";

        if (type.SpecialType is (>= SpecialType.System_Boolean and <= SpecialType.System_String) or SpecialType.System_DateTime)
            return null;

        if (type is not INamedTypeSymbol named)
            return $"{type.ToDisplayString()} is not a data type";

        var name = $"{named.ContainingNamespace?.ToDisplayString()}.{named.Name}";
        if (named.IsTupleType || (named.IsGenericType && Generics.Contains(name)))
            return named.TypeArguments.Select(argument => Obstacle(argument, seen)).FirstOrDefault(obstacle => obstacle is not null);

        if (Values.Contains(name))
            return null;

        if (named.TypeKind is TypeKind.Delegate or TypeKind.Interface or TypeKind.Pointer
            || name.StartsWith("System.", System.StringComparison.Ordinal))
        {
            return $"{named.ToDisplayString(SymbolDisplayFormat.MinimallyQualifiedFormat)} cannot be "
                + $"reconstructed from its properties";
        }

        return named.IsAnonymousType ? ObstacleOfProperties(named, seen) : ObstacleOfState(named, seen);
    }

    private static string? ObstacleOfProperties(INamedTypeSymbol type, HashSet<ITypeSymbol> seen) =>
        type.GetMembers().OfType<IPropertySymbol>().Select(property => Obstacle(property.Type, seen))
            .FirstOrDefault(obstacle => obstacle is not null);

    /// <summary>A record or class can be sent if all its state is in properties and public fields.</summary>
    private static string? ObstacleOfState(INamedTypeSymbol type, HashSet<ITypeSymbol> seen)
    {
        for (var at = type; at is not null
            && at.SpecialType is not (SpecialType.System_Object or SpecialType.System_ValueType); at = at.BaseType)
        {
            foreach (var field in at.GetMembers().OfType<IFieldSymbol>().Where(field => !field.IsStatic))
            {
                if (field.AssociatedSymbol is not IPropertySymbol && field.DeclaredAccessibility != Accessibility.Public)
                    return $"{type.Name} has a non-public field '{field.Name}', whose value would be lost";

                if (Obstacle(field.Type, seen) is { } obstacle)
                    return $"in its {field.AssociatedSymbol?.Name ?? field.Name}, {obstacle}";
            }
        }

        return null;
    }
}
