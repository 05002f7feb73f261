using System.Reflection;
using System.Text.Json;
using System.Text.Json.Serialization.Metadata;
using Cluster.Data.Pipelines;

namespace Cluster.Streams.Pipelines;

/// <summary>Pushed events and the rows of views travel as JSON, whose reader runs a type's constructor and setters again.</summary>
internal static class JsonCopy<T>
{
    private static readonly bool MayConvert = HasCode();

    private static readonly JsonSerializerOptions Settable =
        new(EventJson.Create()) { TypeInfoResolver = RecordJson.Resolver().WithAddedModifier(RemoveComputed) };

    /// <exception cref="ArgumentException">Reading the item from its own JSON changes it.</exception>
    public static void ThrowIfChanged(T item)
    {
        if (MayConvert && IsChanged(item))
        {
            throw new ArgumentException(
                $"{TypeNames.AsSubject(typeof(T))} changes a value in a constructor or setter, which would run again when it is read from "
                + "JSON. Use a type that keeps its arguments as they are, and convert them in a static method.");
        }
    }

    private static bool IsChanged(T item)
    {
        try
        {
            var json = JsonSerializer.Serialize(item, Settable);
            return json != JsonSerializer.Serialize(JsonSerializer.Deserialize<T>(json, Settable), Settable);
        }
        catch (Exception e) when (e is JsonException or NotSupportedException or InvalidOperationException)
        {
            // This type is only written. The stream reads its events as another one.
            return false;
        }
    }

    /// <summary>Whether a constructor or setter does more than store its arguments. Other types need no check of each item.</summary>
    private static bool HasCode()
    {
        var uses = new FunctionUses(null);
        uses.AddItems(typeof(T));
        return uses.Methods.Where(method => !method.Key.Name.StartsWith("get_", StringComparison.Ordinal))
            .SelectMany(method => method.Value)
            .Where(step => step.Operand is not ConstructorInfo)
            .Any(step => step.Code.Name!.Split('.')[0] is not ("ldarg" or "stfld" or "nop" or "ret"));
    }

    private static void RemoveComputed(JsonTypeInfo info)
    {
        foreach (var property in info.Properties.Where(property => property is { Set: null, AssociatedParameter: null }))
            property.Get = null;
    }
}
