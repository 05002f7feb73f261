using Cluster.Registers;

namespace Cluster.Dashboard.Api;

/// <summary>What a register held when it was read.</summary>
/// <param name="Name">Its name.</param>
/// <param name="Exists">False when a watched register was deleted or has expired.</param>
/// <param name="Value">
/// The value as text: a number, a truth value or a date as people write it. Null for null, and for a value that has no such text: its type
/// and size tell what it is.
/// </param>
/// <param name="Version">The version, for If-Match, in quotes there.</param>
/// <param name="Level">What the read promised.</param>
/// <param name="Replica">The silo that answered.</param>
/// <param name="StaleSeconds">How old the value may be; null when nobody knows.</param>
/// <param name="Type">
/// The name of the type that the value was written as; null when the register is absent or an earlier version did not note it.
/// </param>
/// <param name="Bytes">The value's size; null when the register is absent.</param>
/// <param name="Lease">The id of the lease that the value ends with; null when it has none.</param>
/// <param name="VersionsBehind">How many newer versions the read may have missed; null when nobody knows.</param>
internal sealed record RegisterRead(
    string Name, bool Exists, string? Value, string Version, ConsistencyKind Level, string Replica, double? StaleSeconds, string? Type,
    int? Bytes, string? Lease, long? VersionsBehind)
{
    public static RegisterRead From(string name, RegisterValue<AnyValue> read) => new(
        name,
        read.Exists,
        read.Value?.Text,
        read.Version.ToString(),
        read.Level,
        read.Replica,
        read.Staleness?.TotalSeconds,
        read.Value is { Type.Length: > 0 } value ? value.Type : null,
        read.Value?.Bytes,
        read.Lease,
        read.VersionsBehind);
}
