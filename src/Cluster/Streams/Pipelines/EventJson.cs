using System.Text.Json;
using System.Text.Json.Serialization.Metadata;
using Cluster.Data.Pipelines;

namespace Cluster.Streams.Pipelines;

/// <summary>
/// The JSON options for events and rows. Silos create them per pipeline, because options keep the user's types from being unloaded.
/// </summary>
internal static class EventJson
{
    /// <summary>The options of clients.</summary>
    public static JsonSerializerOptions Shared { get; } = CreateExact();

    /// <summary>Options that reject a derived value instead of writing only the properties of its declared type.</summary>
    public static JsonSerializerOptions CreateExact() =>
        new(Create()) { TypeInfoResolver = RecordJson.Resolver().WithAddedModifier(RejectDerived) };

    public static JsonSerializerOptions Create() => new(RecordJson.Create()) { PropertyNameCaseInsensitive = true };

    private static void RejectDerived(JsonTypeInfo info)
    {
        if (info is { Kind: JsonTypeInfoKind.Object, PolymorphismOptions: null, Type: { IsClass: true, IsSealed: false } declared })
        {
            info.OnSerializing += value =>
            {
                if (value.GetType() != declared)
                    throw new ArgumentException(CannotTravelException.Derived(declared, value.GetType()).Message);
            };
        }
    }
}
