using Cluster.Registers;

namespace Cluster.Dashboard.Api;

/// <summary>A write or a deletion that took effect.</summary>
/// <param name="Name">The register.</param>
/// <param name="Version">The assigned version.</param>
/// <param name="Replica">The silo that performed it.</param>
internal sealed record RegisterWritten(string Name, string Version, string Replica)
{
    public static RegisterWritten From(string name, RegisterWrite written) => new(name, written.Version.ToString(), written.Replica);
}
