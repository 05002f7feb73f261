using Cluster.Registers;

namespace Cluster.Shared;

/// <summary>One event of a watched prefix.</summary>
/// <param name="Kind">What happened. Listed says that the events so far are a complete listing.</param>
/// <param name="Name">The register; null for events about the watch itself, as is the version.</param>
/// <param name="Value">The value as text; null for null, and for a value that has no such text.</param>
/// <param name="Version">The version of the value, or the one at which the register was found absent.</param>
/// <param name="Type">The name of the type that the value was written as.</param>
/// <param name="Lease">The id of the lease that the value ends with; null when it has none.</param>
internal sealed record RegisterEvent(PrefixEventKind Kind, string? Name, string? Value, string? Version, string? Type, string? Lease)
{
    public static RegisterEvent From(PrefixEvent<AnyValue> change) => change.Name.Length == 0
        ? new(change.Kind, null, null, null, null, null)
        : new(change.Kind, change.Name, change.Value?.Text, change.Version.ToString(), change.Value?.Type, change.Lease);
}
