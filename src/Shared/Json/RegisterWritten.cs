using Cluster.Registers;

namespace Cluster.Shared;

/// <summary>A write or a deletion that took effect.</summary>
/// <param name="Name">The register.</param>
/// <param name="Version">The assigned version.</param>
/// <param name="Replica">The silo that performed it.</param>
/// <param name="Session">The updated session token; null without a session.</param>
internal sealed record RegisterWritten(string Name, string Version, string Replica, string? Session = null)
{
    public static RegisterWritten From(string name, RegisterWrite written, RegisterSession? session) =>
        new(name, written.Version.ToString(), written.Replica, session?.ToString());
}
