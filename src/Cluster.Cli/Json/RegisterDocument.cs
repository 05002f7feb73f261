using Cluster.Registers;
using Cluster.Shared;

namespace Cluster.Cli.Json;

/// <summary>A register's value and metadata.</summary>
/// <param name="Value">The formatted value. Null if the value is null or has no text form; see its type and size.</param>
/// <param name="StaleSeconds">How stale the value may be; null if unknown.</param>
/// <param name="VersionsBehind">How many newer versions it may have missed; null if unknown.</param>
/// <param name="Session">The updated session token; null without a session.</param>
/// <param name="Type">The value's type name; null if the register is absent or an earlier version did not record it.</param>
/// <param name="Bytes">The value's size; null if the register is absent or the value was just written.</param>
/// <param name="Lease">The ID of the value's lease, or null.</param>
/// <param name="RemainingSeconds">The remaining time to live; null if the value never expires.</param>
internal sealed record RegisterDocument(
    string Name,
    bool Exists,
    string? Value,
    string Version,
    string Level,
    string Replica,
    double? StaleSeconds,
    long? VersionsBehind,
    string? Session,
    string? Type,
    int? Bytes,
    string? Lease,
    double? RemainingSeconds)
{
    public static RegisterDocument From(string name, RegisterValue<AnyValue> read, RegisterSession? session = null) =>
        From(name, read, read.Value?.Text, session, read.Value is { Type.Length: > 0 } value ? value.Type : null, read.Value?.Bytes);

    /// <summary>Describes a string that was just written.</summary>
    public static RegisterDocument From(string name, RegisterValue<string> written) =>
        From(name, written, written.Value, null, nameof(String), null);

    private static RegisterDocument From<T>(
        string name, RegisterValue<T> read, string? text, RegisterSession? session, string? type, int? bytes) => new(
            name, read.Exists, text, read.Version.ToString(), read.Level.ToString(), read.Replica, read.Staleness?.TotalSeconds,
            read.VersionsBehind, session?.ToString(), type, bytes, read.Lease, RegisterInUse.SecondsUntil(read.ExpiresAt));
}
