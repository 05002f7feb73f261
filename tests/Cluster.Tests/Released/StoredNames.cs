using System.Reflection;
using System.Runtime.CompilerServices;
using Cluster.Streams.Pipelines;
using Microsoft.Extensions.DependencyInjection;
using Orleans.Metadata;
using Orleans.Serialization;
using Orleans.Serialization.TypeSystem;
using static Cluster.TestKit.ReleasedNames;

namespace Cluster.Tests.Released;

/// <summary>The internal names that silos find in storage, one a line.</summary>
internal static class StoredNames
{
    private const BindingFlags Declared = BindingFlags.Instance | BindingFlags.Public | BindingFlags.NonPublic | BindingFlags.DeclaredOnly;

    private static readonly Type[] Types = [.. SiloAssemblies.WithClient.SelectMany(assembly => assembly.GetTypes())];

    /// <summary>The internal types that are stored in Orleans' binary format: as grain states, in registers and in outboxes.</summary>
    private static readonly string[] Roots =
    [
        "Cluster.Data.StoredDocument", "Cluster.Data.StoredPiece", "Cluster.Learning.StoredPiece", "Cluster.Streams.StoredContent",
        "Cluster.Silo.Scaling.ScalingState", "Cluster.Silo.Schedules.ScheduleRecord", "Cluster.Sagas.SagaRecord", "Cluster.Sagas.SagaPage",
        "Cluster.Sagas.ChildReport", "Cluster.Sagas.CommittedStart", "Cluster.Transactions.OutgoingMessage", "Cluster.Locks.FencedValue`1",
        "Cluster.Silo.Sagas.Subscription",
    ];

    public static IEnumerable<Type> GrainClasses => Types.Where(type =>
        type is { IsClass: true, IsAbstract: false } && type.IsAssignableTo(typeof(IGrain))
        && !type.IsAssignableTo(typeof(GrainReference)));

    public static List<string> All()
    {
        using var services = new ServiceCollection().AddSerializer().BuildServiceProvider();
        var grains = new GrainTypeResolver([new AttributeGrainTypeProvider(services)], services.GetRequiredService<TypeConverter>());
        return
        [
            .. GrainClasses.Select(type => Line("grain", grains.GetGrainType(type).ToString()!)),
            .. StoredTypes().SelectMany(type => Fields(type).Prepend("exists").Select(field => Line($"type {Name(type)}", field))),
            .. StreamNames.All.Operators.Keys.Select(name => Line("plan operator", name)),
            .. StreamNames.All.Types.Keys.Select(name => Line("plan type", name)),
        ];
    }

    /// <summary>The roots, the public types that users may keep in their own states, and the types of their fields.</summary>
    private static HashSet<Type> StoredTypes()
    {
        var serialized = Types.Where(type => type.IsDefined(typeof(GenerateSerializerAttribute), inherit: false)).ToHashSet();
        Assert.Empty(Roots.Except(serialized.Select(Name)));
        HashSet<Type> found = [];
        foreach (var type in serialized.Where(type => type.IsVisible || Roots.Contains(Name(type))))
            Add(type);
        return found;

        void Add(Type type)
        {
            var definition = type.IsConstructedGenericType ? type.GetGenericTypeDefinition() : type;
            IEnumerable<Type> parts = type.HasElementType ? [type.GetElementType()!] : type.GenericTypeArguments;
            if (serialized.Contains(definition) && found.Add(definition))
                parts = parts.Concat(definition.GetFields(Declared).Select(field => field.FieldType));
            foreach (var part in parts)
                Add(part);
        }
    }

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
