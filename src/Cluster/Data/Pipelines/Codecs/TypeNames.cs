namespace Cluster.Data.Pipelines;

/// <summary>Formats type names in C# syntax.</summary>
internal static class TypeNames
{
    private const string Anonymous = "an anonymous type";

    private static readonly Dictionary<Type, string> Keywords = new()
    {
        [typeof(bool)] = "bool",
        [typeof(byte)] = "byte",
        [typeof(sbyte)] = "sbyte",
        [typeof(short)] = "short",
        [typeof(ushort)] = "ushort",
        [typeof(char)] = "char",
        [typeof(int)] = "int",
        [typeof(uint)] = "uint",
        [typeof(long)] = "long",
        [typeof(ulong)] = "ulong",
        [typeof(float)] = "float",
        [typeof(double)] = "double",
        [typeof(decimal)] = "decimal",
        [typeof(string)] = "string",
        [typeof(object)] = "object",
    };

    /// <summary>A type at the beginning of a sentence.</summary>
    public static string AsSubject(Type type) => Of(type) is var name && name == Anonymous ? "An anonymous type" : $"The type {name}";

    public static string Of(Type type)
    {
        if (Keywords.TryGetValue(type, out var keyword))
            return keyword;

        if (Nullable.GetUnderlyingType(type) is { } value)
            return $"{Of(value)}?";

        if (type.IsArray)
            return $"{Of(type.GetElementType()!)}[]";

        if (type.Name.Contains("AnonymousType", StringComparison.Ordinal))
            return Anonymous;

        return type.IsGenericType ? $"{type.Name.Split('`')[0]}<{string.Join(", ", type.GetGenericArguments().Select(Of))}>" : type.Name;
    }
}
