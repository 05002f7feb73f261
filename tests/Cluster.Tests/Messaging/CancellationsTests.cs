using Cluster.Messaging;
using Cluster.Tests.Security;
using Microsoft.Extensions.Time.Testing;

namespace Cluster.Tests.Messaging;

public sealed class CancellationsTests
{
    [Fact]
    public void Timeout_WithACallbackThatThrowsOrADisposedSource_DoesNotThrowOnTheTimer()
    {
        var time = new FakeTimeProvider();
        using var log = new CollectedLog();
        using var source = new CancellationTokenSource();
        using var failing = source.Token.Register(() => throw new InvalidOperationException("A user's bug."));
        using var first = Cancellations.After(TimeSpan.FromSeconds(1), source, time, log.CreateLogger("test"));
        using var late = Cancellations.After(TimeSpan.FromSeconds(2), source, time, log.CreateLogger("test"));

        time.Advance(TimeSpan.FromSeconds(1));
        source.Dispose();
        time.Advance(TimeSpan.FromSeconds(1));

        Assert.Contains("A callback on a cancellation token threw", Assert.Single(log.Lines), StringComparison.Ordinal);
    }
}
