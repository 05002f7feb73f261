using Cluster.Cli.Resources;
using Cluster.LocalHosting.Control;
using Cluster.Membership;

namespace Cluster.Cli.Json;

/// <param name="AppHost">The AppHost, or null when the cluster was started by something else.</param>
/// <param name="Resources">Its resources, or null without an AppHost.</param>
/// <param name="Silos">The silos as membership sees them, or null when they could not be asked.</param>
/// <param name="SilosError">Why the silos could not be asked, or null.</param>
internal sealed record StatusDocument(
    AppHostDocument? AppHost, IReadOnlyList<ResourceStatus>? Resources, IReadOnlyList<SiloInfo>? Silos, string? SilosError)
{
    /// <summary>What a person should look at.</summary>
    public IReadOnlyList<Attention> Attention { get; init; } = [];

    /// <summary>Why <see cref="Attention"/> may be incomplete, or null.</summary>
    public string? AttentionError { get; init; }
}
