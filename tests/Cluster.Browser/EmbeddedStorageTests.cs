using Cluster.Dashboard.Live;
using Cluster.LocalHosting.Control;

namespace Cluster.Browser;

public sealed class EmbeddedStorageTests
{
    [Fact]
    public void ServersThatSqliteReplaces_AreOneResource_WithTheWorstState()
    {
        var redis = new ResourceStatus(
            "redis", "redis", "redis", ResourceState.Running, null, "embedded SQLite (--embedded)", [], null, null, 0, null, null);
        ResourceStatus[] resources =
            [redis, redis with { Name = "pg", State = ResourceState.Unhealthy }, redis with { Name = "cache", Source = "redis-server" }];

        Assert.Equal(["sqlite Unhealthy", "cache Running"], resources.MergeEmbedded().Select(shown => $"{shown.Name} {shown.State}"));
    }
}
