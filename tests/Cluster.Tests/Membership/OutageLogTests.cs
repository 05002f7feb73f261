using Cluster.Registers;
using Cluster.Tests.Hosting;
using Cluster.Tests.Security;
using Microsoft.Extensions.DependencyInjection;
using Microsoft.Extensions.Logging;
using Microsoft.Extensions.Time.Testing;

namespace Cluster.Tests.Membership;

public sealed class OutageLogTests
{
    [Fact]
    public async Task Entries_OfAnOutage_AreLoggedOnceAMinuteWithACount_AndOthersEachTime()
    {
        await using var cluster = new EmbeddedCluster();
        var (log, time) = (new CollectedLog(), new FakeTimeProvider());
        using var silo = cluster.BuildSilo("silo-1", builder => builder.Services
            .AddLogging(logging => logging.ClearProviders().AddProvider(log))
            .AddSingleton<TimeProvider>(time));
        var loggers = silo.Services.GetRequiredService<ILoggerFactory>();
        var noQuorum = new QuorumUnreachableException("No majority answered.", mayHaveTakenEffect: false);

        Assert.Equal(1, Shown("Cluster.Silo.Sagas.Hosting.SagaGrain", noQuorum));
        Assert.Equal(1, Shown("Polly", new TimeoutException()));
        Assert.Equal(1, Shown("Orleans.Runtime.CallbackData", null));
        Assert.Equal(100, Shown("Cluster.Silo.Sagas.Hosting.SagaGrain", null));
        Assert.Equal(100, Shown("Orleans.Grain", new FormatException()));
        Assert.Equal(100, Shown("Shop.CartGrain", noQuorum));

        time.Advance(TimeSpan.FromMinutes(1));
        Assert.Equal(2, Shown("Cluster.Silo.Sagas.Hosting.SagaGrain", noQuorum));
        Assert.Contains("99 more errors of this kind were not logged: No majority answered.", log.Lines);

        int Shown(string category, Exception? failure)
        {
            var before = log.Lines.Count;
            for (var call = 0; call < 100; call++)
                loggers.CreateLogger(category).LogError(failure, "Call {Number} failed", call);
            return log.Lines.Count - before;
        }
    }
}
