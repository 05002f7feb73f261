using System.Threading.Channels;
using Cluster.Locks;
using Microsoft.Extensions.DependencyInjection;
using Microsoft.Extensions.Hosting;

namespace Cluster.Tests.Hosting;

public sealed class LeaderServiceTests : IAsyncDisposable
{
    private readonly EmbeddedCluster _cluster = new();
    private readonly Channel<Chair> _started = Channel.CreateUnbounded<Chair>();

    private static CancellationToken Token => TestContext.Current.CancellationToken;

    public ValueTask DisposeAsync() => _cluster.DisposeAsync();

    [LongestFact]
    public async Task Service_RunsInOneHost_AndMovesWithAHigherTerm_WhenTheLeadIsLostOrGivenUp()
    {
        await _cluster.StartSiloAsync("silo-1");
        var one = await StartAsync();
        var first = await _started.Reader.ReadAsync(Token);
        var two = await StartAsync();
        var locks = one.Services.GetRequiredService<ClusterClient>().Locks;
        await Eventually.GivesAsync(() => locks.ListAsync(cancellationToken: Token), all => all is [{ Waiters.Count: 1 }]);
        Assert.Equal(0, _started.Reader.Count);

        await locks.BreakAsync("election:chair", "a test", cancellationToken: Token);
        var second = await _started.Reader.ReadAsync(Token);
        await first.Gavel.Disposed.Task;
        await _cluster.StopAsync(two);
        var third = await _started.Reader.ReadAsync(Token);

        Assert.True(first.ExecuteTask!.IsCanceled && second.ExecuteTask!.IsCanceled);
        Assert.True(first.Term < second.Term && second.Term < third.Term);
        Assert.NotSame(first.Gavel, third.Gavel);
    }

    [LongFact]
    public async Task Service_ThatThrows_StopsItsHost_AndAnotherTakesOver()
    {
        await _cluster.StartSiloAsync("silo-1");
        var failing = await StartAsync();
        var first = await _started.Reader.ReadAsync(Token);
        await StartAsync();

        first.Work.SetException(new InvalidDataException("A bug."));

        Assert.True((await _started.Reader.ReadAsync(Token)).Term > first.Term);
        var lifetime = failing.Services.GetRequiredService<IHostApplicationLifetime>();
        await Eventually.TrueAsync(() => lifetime.ApplicationStopping.IsCancellationRequested, "the host stops");
        await Record.ExceptionAsync(() => _cluster.StopAsync(failing));
    }

    private Task<IHost> StartAsync() => _cluster.StartHostAsync(builder =>
        builder.Services.AddCluster(builder.Configuration).AddSingleton(_started).AddScoped<Gavel>().AddLeaderService<Chair>("chair"));

    private sealed class Gavel : IDisposable
    {
        public TaskCompletionSource Disposed { get; } = new();

        public void Dispose() => Disposed.SetResult();
    }

    private sealed class Chair(Leadership leadership, Gavel gavel, Channel<Chair> started) : BackgroundService
    {
        public long Term => leadership.Term;

        public Gavel Gavel => gavel;

        public TaskCompletionSource Work { get; } = new();

        protected override async Task ExecuteAsync(CancellationToken stoppingToken)
        {
            await started.Writer.WriteAsync(this, stoppingToken);
            await Work.Task.WaitAsync(stoppingToken);
        }
    }
}
