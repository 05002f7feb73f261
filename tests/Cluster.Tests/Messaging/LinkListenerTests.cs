using System.Net.Sockets;
using Cluster.Silo.Messaging;
using Cluster.Tests.Hosting;
using Cluster.Tests.Security;
using Microsoft.Extensions.DependencyInjection;
using Microsoft.Extensions.Logging;

namespace Cluster.Tests.Messaging;

public sealed class LinkListenerTests
{
    [Fact]
    public async Task Accept_ThatFails_IsLoggedOnceAndTriedAgain()
    {
        await using var cluster = new EmbeddedCluster();
        var (log, accepts) = (new CollectedLog(), 0);
        using var silo = cluster.BuildSilo("silo-1", builder => builder.Services.AddSingleton<ILoggerProvider>(log));

        silo.Services.GetRequiredService<LinkListener>().Accept(() => throw (++accepts < 3
            ? (Exception)new SocketException((int)SocketError.TooManyOpenSockets)
            : new ObjectDisposedException("listener")));

        Assert.Equal(3, accepts);
        Assert.Single(log.Lines, line => line.StartsWith("A link could not be accepted", StringComparison.Ordinal));
    }
}
