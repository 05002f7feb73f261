using Cluster.Registers;

namespace Cluster.Shared;

/// <summary>The result of reading a register.</summary>
/// <param name="Name">Its name.</param>
/// <param name="Exists">False when a watched register was deleted or has expired.</param>
/// <param name="Value">
/// The value as a string. Numbers, booleans and dates are formatted. Null if the value is null or has no text form; see its type and size
/// instead.
/// </param>
/// <param name="Version">The version. Enclose it in quotes for If-Match.</param>
/// <param name="Level">The read's consistency level.</param>
/// <param name="Replica">The silo that responded.</param>
/// <param name="StaleSeconds">How stale the value may be; null if unknown.</param>
/// <param name="Type">The name of the type that the value was written as; null if the register is absent or the value has none.</param>
/// <param name="Bytes">The value's size; null when the register is absent, or the value was just written.</param>
/// <param name="Lease">The id of the lease that the value ends with; null when it has none.</param>
/// <param name="VersionsBehind">How many newer versions the read may have missed; null if unknown.</param>
/// <param name="RemainingSeconds">The remaining time to live; null if the value never expires.</param>
/// <param name="Session">The updated session token; null without a session.</param>
internal sealed record RegisterRead(
    string Name, bool Exists, string? Value, string Version, ConsistencyKind Level, string Replica, double? StaleSeconds, string? Type,
    int? Bytes, string? Lease, long? VersionsBehind, double? RemainingSeconds, string? Session)
{
    public static RegisterRead From(string name, RegisterValue<AnyValue> read, RegisterSession? session = null) =>
        From(name, read, read.Value?.Text, read.Value is { Type.Length: > 0 } value ? value.Type : null, read.Value?.Bytes, session);

    /// <summary>Describes a string that was just written.</summary>
    public static RegisterRead From(string name, RegisterValue<string> written) =>
        From(name, written, written.Value, nameof(String), bytes: null, session: null);

    private static RegisterRead From<T>(
        string name, RegisterValue<T> read, string? text, string? type, int? bytes, RegisterSession? session) => new(
            name, read.Exists, text, read.Version.ToString(), read.Level, read.Replica, read.Staleness?.TotalSeconds, type, bytes,
            read.Lease, read.VersionsBehind, RegisterInUse.SecondsUntil(read.ExpiresAt), session?.ToString());
}
