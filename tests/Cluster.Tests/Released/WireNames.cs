using System.Reflection;
using System.Runtime.CompilerServices;
using Cluster.Streams.Pipelines;
using Microsoft.Extensions.DependencyInjection;
using Orleans.Metadata;
using Orleans.Serialization;
using Orleans.Serialization.TypeSystem;
using static Cluster.TestKit.ReleasedNames;

namespace Cluster.Tests.Released;

/// <summary>The internal names that silos of different versions exchange or find in storage, one a line.</summary>
internal static class WireNames
{
    private const BindingFlags Declared = BindingFlags.Instance | BindingFlags.Public | BindingFlags.NonPublic | BindingFlags.DeclaredOnly;

    private static readonly Type[] Types = [.. SiloAssemblies.WithClient.SelectMany(assembly => assembly.GetTypes())];

    public static IEnumerable<Type> GrainClasses => Types.Where(type =>
        type is { IsClass: true, IsAbstract: false } && type.IsAssignableTo(typeof(IGrain))
        && !type.IsAssignableTo(typeof(GrainReference)));

    public static List<string> All()
    {
        using var services = new ServiceCollection().AddSerializer().BuildServiceProvider();
        var grains = new GrainTypeResolver([new AttributeGrainTypeProvider(services)], services.GetRequiredService<TypeConverter>());
        var interfaces = Types.Where(type => type.IsInterface && type.IsAssignableTo(typeof(IAddressable))).ToList();
        return
        [
            .. GrainClasses.Select(type => Line("grain", grains.GetGrainType(type).ToString()!)),
            .. interfaces.Select(type => Line("interface", Name(type))),
            .. Types.SelectMany(Calls),
            .. Types.Where(type => type.IsDefined(typeof(GenerateSerializerAttribute), inherit: false))
                .SelectMany(type => Fields(type).Prepend("exists").Select(field => Line($"type {Name(type)}", field))),
            .. StreamNames.All.Operators.Keys.Select(name => Line("plan operator", name)),
            .. StreamNames.All.Types.Keys.Select(name => Line("plan type", name)),
        ];
    }

    /// <summary>Orleans generates a class for each method. Its alias ends in the method's alias, or in a hash of the signature.</summary>
    private static IEnumerable<string> Calls(Type generated) => generated.GetCustomAttributes<CompoundTypeAliasAttribute>().Select(alias =>
    {
        var arguments = generated.GetFields(Declared).Where(field => field.Name.StartsWith("arg", StringComparison.Ordinal))
            .OrderBy(field => field.MetadataToken).Select(field => Name(field.FieldType));
        var parts = alias.Components.Skip(2).Select(part => part is Type type ? Name(type) : part);
        return Line("call", $"{string.Join(' ', parts)}({string.Join(", ", arguments)})");
    });

    private static IEnumerable<string> Fields(Type type)
    {
        if (type.IsEnum)
            return Enum.GetNames(type).Select(name => $"{Enum.Format(type, Enum.Parse(type, name), "D")} {name}");

        var numbered = type.GetMembers(Declared).Where(member => member.IsDefined(typeof(IdAttribute))).ToList();
        var fields = numbered.Select(member =>
            $"{member.GetCustomAttribute<IdAttribute>()!.Id} "
            + Name((member as PropertyInfo)?.PropertyType ?? ((FieldInfo)member).FieldType));

        // The parameters of a record that have no [Id] are numbered by their position.
        var deconstruct = type.GetMethods(Declared)
            .FirstOrDefault(method => method.Name == "Deconstruct" && method.IsDefined(typeof(CompilerGeneratedAttribute)));
        return fields.Concat((deconstruct?.GetParameters() ?? [])
            .Where(parameter => !numbered.Exists(member => member.Name == parameter.Name))
            .Select(parameter => $"parameter {parameter.Position} {Name(parameter.ParameterType.GetElementType()!)}"));
    }

    private static string Name(Type type) => type switch
    {
        { IsGenericParameter: true } => $"T{type.GenericParameterPosition}",
        { IsArray: true } => Name(type.GetElementType()!) + "[]",
        { IsConstructedGenericType: true } =>
            $"{Name(type.GetGenericTypeDefinition())}<{string.Join(", ", type.GenericTypeArguments.Select(Name))}>",
        _ => type.GetCustomAttributes<AliasAttribute>(inherit: false).FirstOrDefault()?.Alias
            ?? (type.Namespace?.StartsWith("System", StringComparison.Ordinal) == true ? type.Name : type.FullName!),
    };
}
