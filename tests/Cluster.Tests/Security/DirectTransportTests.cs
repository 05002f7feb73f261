using System.Net;
using Cluster.Security;
using Microsoft.Extensions.Options;
using Orleans.Networking.Shared;

namespace Cluster.Tests.Security;

public sealed class DirectTransportTests
{
    /// <summary>In a partition, the silo and Orleans both abort a connection, and Orleans disposes of it after the first.</summary>
    [Fact]
    public async Task Connection_AbortedAfterItsDisposal_ReportsItsEndAndDoesNotCrash()
    {
        SkipTest.UnderWine("Wine 8 lacks an option of TCP keep-alive.");
        var token = TestContext.Current.CancellationToken;
        var transport = new DirectTransport(Options.Create(new SocketConnectionOptions()));
        await using var listener = await transport.BindAsync(new IPEndPoint(IPAddress.Loopback, 0), token);
        var connection = await transport.ConnectAsync(listener.EndPoint, token);
        var closed = new TaskCompletionSource();
        await using var registration = connection.ConnectionClosed.Register(closed.SetResult);

        await connection.DisposeAsync();
        connection.Abort();

        await Eventually.TrueAsync(() => closed.Task.IsCompleted, "the connection reports its end");
    }
}
