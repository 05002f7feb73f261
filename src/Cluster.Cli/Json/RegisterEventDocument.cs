using Cluster.Registers;

namespace Cluster.Cli.Json;

/// <summary>One event of a watched prefix.</summary>
/// <param name="Kind">Written, Deleted, Listed or Interrupted.</param>
/// <param name="Name">The register; null for events about the watch itself, as is the version.</param>
/// <param name="Value">The value as text, as in <see cref="RegisterDocument"/>.</param>
/// <param name="Type">The name of the type that the value was written as.</param>
/// <param name="Lease">The ID of the value's lease, or null.</param>
internal sealed record RegisterEventDocument(string Kind, string? Name, string? Value, string? Version, string? Type, string? Lease)
{
    public static RegisterEventDocument From(PrefixEvent<AnyValue> change) => change.Name.Length == 0
        ? new(change.Kind.ToString(), null, null, null, null, null)
        : new(change.Kind.ToString(), change.Name, change.Value?.Text, change.Version.ToString(), change.Value?.Type, change.Lease);
}
