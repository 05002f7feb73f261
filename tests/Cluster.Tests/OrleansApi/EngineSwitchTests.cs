using Cluster.OrleansTransactions;
using Cluster.Silo.Registers.Configuration;
using Cluster.Tests.Hosting;
using Cluster.Tests.Security;
using Microsoft.Extensions.DependencyInjection;
using Microsoft.Extensions.Hosting;
using Microsoft.Extensions.Logging;
using Orleans.Configuration;
using Orleans.Storage;
using Orleans.Transactions;

namespace Cluster.Tests.OrleansApi;

/// <summary>Restarts a silo with each engine in turn. Orleans' engine writes what is imported, and reads what is exported.</summary>
public sealed class EngineSwitchTests : IAsyncDisposable
{
    private readonly EmbeddedCluster _cluster = new();
    private readonly CollectedLog _log = new();
    private Predicate<TransactionalStateRecord<Coins>> _mayWrite = _ => true;
    private IHost? _silo;

    private IPurse Ada => Of("ada");

    private IPurse Bob => Of("bob");

    public ValueTask DisposeAsync() => _cluster.DisposeAsync();

    [LongestFact]
    public async Task States_GoToClusterAndBack_AndAgain()
    {
        await StartOrleansAsync();
        await Ada.PayAsync(Bob, 30);

        await StartClusterAsync();
        await AssertCoinsAsync(70, 130);
        await Ada.PayAsync(Of("new"), 20);
        await StartClusterAsync(options => options.OldStorage = OldStorageUse.Ignore);
        await AssertCoinsAsync(50, 130);

        await StartClusterAsync(options => options.OldStorage = OldStorageUse.Export);
        await Eventually.TrueAsync(() => _log.Lines.Any(line => line.Contains("this silo moved 3", StringComparison.Ordinal)), "it ends");
        await Assert.ThrowsAsync<OrleansTransactionAbortedException>(() => Ada.AddAsync(1));
        await StartOrleansAsync();
        Assert.Equal(120, await Of("new").ReadAsync());
        await Bob.PayAsync(Ada, 1);

        await StartClusterAsync();
        await AssertCoinsAsync(51, 129);
    }

    [LongestTheory]
    [InlineData(true, 70, 130)]
    [InlineData(false, 100, 100)]
    public async Task PreparedTransaction_InTheOldStorage_FollowsItsManager(bool managerCommits, int ada, int bob)
    {
        await StartOrleansAsync();
        var (prepared, decided) = (new TaskCompletionSource(), new TaskCompletionSource());

        // The storage takes the participant's prepare, and perhaps the manager's commit. Then it fails for good.
        _mayWrite = record => record.Metadata.CommitRecords.Count > 0
            ? decided.TrySetResult() && managerCommits
            : record.PendingStates.Count > 0 && prepared.TrySetResult();
        await Record.ExceptionAsync(() => Ada.PayAsync(Bob, 30));
        await Task.WhenAll(prepared.Task, decided.Task);

        await StartClusterAsync();
        await AssertCoinsAsync(ada, bob);
    }

    [LongestFact]
    public async Task State_ThatBothEnginesChanged_IsRefused_UntilARuleDecides()
    {
        await StartClusterAsync();
        await Ada.PayAsync(Bob, 30);
        await StartOrleansAsync();
        await Ada.AddAsync(1);
        await Bob.AddAsync(2);

        await StartClusterAsync();
        var refusal = await Assert.ThrowsAsync<OrleansTransactionAbortedException>(Ada.ReadAsync);
        await StartClusterAsync(options => options.OnConflict = StateConflictRule.KeepCluster);
        await Ada.ReadAsync();
        await StartClusterAsync(options => options.OnConflict = StateConflictRule.KeepOrleans);

        Assert.Contains("'coins' of purse/ada has one value in Cluster", refusal.InnerException!.Message, StringComparison.Ordinal);
        await AssertCoinsAsync(70, 102);
    }

    [LongFact]
    public async Task Storage_ThatIsNoLongerRegistered_IsAnError_NotAnEmptyState()
    {
        _silo = await _cluster.StartSiloAsync("silo-1", silo => silo.UseClusterTransactions());

        var refusal = await Assert.ThrowsAsync<OrleansTransactionAbortedException>(Ada.ReadAsync);

        Assert.Contains("may have a value in the storage 'purses'", refusal.InnerException!.Message, StringComparison.Ordinal);
    }

    [Fact]
    public async Task Silo_WithBothEngines_DoesNotStart()
    {
        var refusal = await Assert.ThrowsAsync<ClusterException>(
            () => _cluster.StartSiloAsync("silo-1", silo => silo.UseClusterTransactions().UseTransactions()));

        Assert.Contains("takes the place of UseTransactions()", refusal.Message, StringComparison.Ordinal);
    }

    [Fact]
    public async Task Silo_WithARandomName_DoesNotStart()
    {
        var refusal = await Assert.ThrowsAsync<ClusterException>(
            () => _cluster.StartSiloAsync("Silo_0a1b2", silo => silo.UseClusterTransactions()));

        Assert.Contains("Set Orleans:Name", refusal.Message, StringComparison.Ordinal);
    }

    private IPurse Of(string name) => _silo!.Services.GetRequiredService<IGrainFactory>().GetGrain<IPurse>(name);

    private async Task AssertCoinsAsync(int ada, int bob) => Assert.Equal((ada, bob), (await Ada.ReadAsync(), await Bob.ReadAsync()));

    private Task StartOrleansAsync() => RestartAsync(silo => silo.UseTransactions());

    private Task StartClusterAsync(Action<OrleansTransactionsOptions>? configure = null) =>
        RestartAsync(silo => silo.UseClusterTransactions(configure));

    private async Task RestartAsync(Action<ISiloBuilder> engine)
    {
        if (_silo is not null)
            await _cluster.StopAsync(_silo);
        _silo = await _cluster.StartSiloAsync("silo-1", silo =>
        {
            engine(silo.ConfigureLogging(logging => logging.AddProvider(_log)));
            silo.Configure<GrainCollectionOptions>(options => options.DeactivationTimeout = TimeSpan.FromSeconds(1));
            silo.Services.AddKeyedSingleton<IGrainStorage>(
                Purse.Storage, (services, _) => new FailingStorage(services.GetRequiredService<IGrainStorage>(), this));
        });

        // A silo sets up its registers after its start, and nothing retries an Orleans transaction that comes too early.
        var registers = _silo.Services.GetRequiredService<RegisterConfigurations>();
        await Eventually.TrueAsync(() => registers.Latest?.Shards.All(shard => shard.IsActive) == true, "the registers are served");
    }

    private sealed class FailingStorage(IGrainStorage storage, EngineSwitchTests test) : IGrainStorage
    {
        public Task ReadStateAsync<T>(string stateName, GrainId grainId, IGrainState<T> grainState) =>
            storage.ReadStateAsync(stateName, grainId, grainState);

        public Task WriteStateAsync<T>(string stateName, GrainId grainId, IGrainState<T> grainState) =>
            test._mayWrite((TransactionalStateRecord<Coins>)(object)grainState.State!)
                ? storage.WriteStateAsync(stateName, grainId, grainState)
                : throw new IOException("The storage is down.");

        public Task ClearStateAsync<T>(string stateName, GrainId grainId, IGrainState<T> grainState) => throw new NotSupportedException();
    }
}
