using System.Reflection;
using System.Text.Encodings.Web;
using System.Text.Json;
using System.Text.Json.Serialization;
using System.Text.Json.Serialization.Metadata;

namespace Cluster.Data.Pipelines;

/// <summary>Makes the JSON serializer read and write the members that <see cref="RecordBinder"/> finds.</summary>
internal static class RecordJson
{
    /// <summary>Creates options. A silo must not share them between jobs, because they keep the user's types from being unloaded.</summary>
    public static JsonSerializerOptions Create() => new()
    {
        Converters = { new JsonStringEnumConverter() },
        Encoder = JavaScriptEncoder.UnsafeRelaxedJsonEscaping,
        IncludeFields = true,
        NumberHandling = JsonNumberHandling.AllowReadingFromString | JsonNumberHandling.AllowNamedFloatingPointLiterals,
        TypeInfoResolver = Resolver(),
    };

    public static IJsonTypeInfoResolver Resolver() => new DefaultJsonTypeInfoResolver().WithAddedModifier(Bind);

    /// <summary>Whether a property of the serializer stands for a member.</summary>
    public static bool Is(this JsonPropertyInfo property, BoundMember member) =>
        (property.AttributeProvider as MemberInfo)?.Name == member.OwnName;

    /// <summary>By itself, the serializer skips internal properties, and reads nothing into one without a public setter.</summary>
    private static void Bind(JsonTypeInfo type)
    {
        if (type.Kind != JsonTypeInfoKind.Object || PlanWriter.IsPlatform(type.Type.Assembly))
            return;

        foreach (var member in RecordBinder.Of(type.Type).Members)
        {
            var property = type.Properties.FirstOrDefault(known => known.Is(member));
            if (property is null && member is { Target: not null, Member: PropertyInfo { GetMethod.IsPublic: false } })
            {
                property = type.CreateJsonPropertyInfo(member.Type, member.Name);
                (property.AttributeProvider, property.Get, property.IsGetNullable) = (member.Member, member.GetValue, member.IsNullable);
                type.Properties.Add(property);
            }

            if (property is { Set: null, AssociatedParameter: null } && member.Target is not null)
                (property.Set, property.IsSetNullable) = (member.SetValue, property.IsGetNullable);
        }
    }
}
