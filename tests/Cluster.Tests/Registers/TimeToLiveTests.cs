using Cluster.Registers;

namespace Cluster.Tests.Registers;

[Collection(SharedRegisters.Name)]
public sealed class TimeToLiveTests(RegisterCluster cluster)
{
    private static CancellationToken Token => TestContext.Current.CancellationToken;

    [Theory]
    [InlineData(12_700)]
    [InlineData(29_000)]
    public async Task TimeToLive_BeyondTheCalendar_LastsForEver(int years)
    {
        var (register, lasts) = (cluster.Client.Registers.Get<int>($"lasts {years}"), TimeSpan.FromDays(years * 365.25));

        var written = await register.WriteAsync(1, timeToLive: lasts, cancellationToken: Token);
        Assert.True((await register.CompareAndSetAsync(written.Version, 2, lasts, Token)).Succeeded);
        Assert.Equal(2, (await register.ReadAsync(cancellationToken: Token)).Value);

        var session = ConsistencyLevel.Session(new RegisterSession());
        await register.ReadAsync(session, Token);
        await register.WriteAsync(3, session, lasts, Token);
        Assert.Equal(3, (await register.ReadAsync(session, Token)).Value);
    }
}
