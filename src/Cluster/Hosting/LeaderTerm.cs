using Cluster.Locks;

namespace Cluster.Hosting;

/// <summary>Gives the service scope of one term its <see cref="Locks.Leadership"/>.</summary>
internal sealed class LeaderTerm
{
    public Leadership? Leadership { get; set; }
}
