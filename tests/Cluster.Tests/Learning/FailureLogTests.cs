using Cluster.Formats;
using Cluster.Learning;
using Cluster.Learning.Running;
using Cluster.Tests.Security;
using Microsoft.Extensions.DependencyInjection;
using Microsoft.Extensions.Logging;

namespace Cluster.Tests.Learning;

public sealed class FailureLogTests
{
    private static CancellationToken Token => TestContext.Current.CancellationToken;

    [Fact]
    public async Task Failure_OfATypeThatABugThrowsToo_IsLoggedWithItsStack()
    {
        using var log = new CollectedLog();
        await using var cluster = await LearningCluster.StartAsync(1, silo => silo.Services.AddSingleton<ILoggerProvider>(log));
        var table = await cluster.Client.Learning.ReadAsync(LearningCluster.File("diabetes.csv"), null, Token);

        var error = await Assert.ThrowsAsync<LearningFailedException>(
            () => new RandomForestRegressor { NEstimators = 0 }.FitAsync(table, "target", null, Token));

        var logged = Assert.Single(log.Exceptions, exception => exception.Message == error.Message);
        Assert.Contains("Cluster.Learning", logged.StackTrace);

        var services = cluster.Silos.Silos[0].ServiceProvider.GetRequiredService<LearningServices>();
        Exception[] bugs = [new ObjectDisposedException("blocks"), new ArgumentNullException(nameof(table)), new OverflowException()];
        Assert.All(bugs, bug => Assert.Equal(bug.Message, services.Describe(bug)));
        Assert.All(bugs, bug => Assert.Contains(bug, log.Exceptions));

        var mistake = new TableException("The table has no such column.");
        Assert.Equal(mistake.Message, services.Describe(mistake));
        Assert.DoesNotContain(mistake, log.Exceptions);
    }
}
