using System.Reflection;

namespace Cluster.Shapes;

/// <summary>The members of a class that Orleans' generated serializer writes, found by the rules of its generator.</summary>
internal static class SerializedMembers
{
    private const BindingFlags Own = BindingFlags.Instance | BindingFlags.Public | BindingFlags.NonPublic | BindingFlags.DeclaredOnly;

    /// <summary>The members that one class declares, with the keys that identify them.</summary>
    public static IEnumerable<(uint Key, Type Type, MemberInfo? Member)> Of(Type type, int layer)
    {
        var members = type.GetProperties(Own).Select(property => (Member: (MemberInfo)property, Type: property.PropertyType))
            .Concat(type.GetFields(Own).Select(field => (Member: (MemberInfo)field, Type: field.FieldType)))
            .Where(member => !member.Member.IsDefined(typeof(NonSerializedAttribute)))
            .ToList();
        var named = members.Where(member => IdOf(member.Member) is not null)
            .Select(member => (
                MemberKey.Of(layer, IdOf(member.Member)!.Value, isParameter: false), member.Type, (MemberInfo?)member.Member))
            .ToList();
        var positional = PrimaryParameters(type)
            .Where(parameter => members.Exists(member => member.Member.Name == parameter.Name && IdOf(member.Member) is null))
            .Select(parameter => (
                MemberKey.Of(layer, IdOf(parameter) ?? (uint)parameter.Position, isParameter: true), parameter.ParameterType,
                (MemberInfo?)members.Find(member => member.Member.Name == parameter.Name).Member))
            .ToList();
        return named.Count + positional.Count > 0 ? [.. named, .. positional] : Implicit(type, layer);
    }

    /// <summary>Whether Orleans writes a primary constructor section. The default is true for records.</summary>
    public static bool HasParameters(Type type) =>
        type.GetCustomAttributesData().Where(attribute => attribute.AttributeType == typeof(GenerateSerializerAttribute))
            .SelectMany(attribute => attribute.NamedArguments)
            .Where(argument => argument.MemberName == nameof(GenerateSerializerAttribute.IncludePrimaryConstructorParameters))
            .Select(argument => (bool?)argument.TypedValue.Value).FirstOrDefault()
        ?? type.GetMethod("PrintMembers", Own) is not null;

    /// <summary>If the generator derives IDs from names, a hash of the name serves as the ID.</summary>
    private static IEnumerable<(uint Key, Type Type, MemberInfo? Member)> Implicit(Type type, int layer) =>
        type.GetProperties(Own).Where(property => property.GetMethod is { IsPublic: true })
            .Select(property => (
                MemberKey.Of(layer, StableHash.ComputeHash(property.Name), isParameter: false), property.PropertyType,
                (MemberInfo?)property));

    private static uint? IdOf(MemberInfo member) => member.GetCustomAttribute<IdAttribute>()?.Id;

    private static uint? IdOf(ParameterInfo parameter) => parameter.GetCustomAttribute<IdAttribute>()?.Id;

    /// <summary>Returns the primary constructor's parameters if Orleans serializes them, and otherwise an empty array.</summary>
    private static ParameterInfo[] PrimaryParameters(Type type)
    {
        if (!HasParameters(type))
            return [];
        return type.GetConstructors(Own).OrderBy(constructor => constructor.MetadataToken)
            .Select(constructor => constructor.GetParameters())
            .Where(parameters => Array.TrueForAll(parameters, parameter => type.GetProperties(Own & ~BindingFlags.DeclaredOnly)
                .Any(property => property.Name == parameter.Name && property.PropertyType == parameter.ParameterType)))
            .FirstOrDefault(parameters => parameters.Length > 0) ?? [];
    }
}
