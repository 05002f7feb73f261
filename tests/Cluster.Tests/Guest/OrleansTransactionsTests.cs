using Cluster.Testing;
using Cluster.Tests.Security;
using Microsoft.Extensions.DependencyInjection;
using Microsoft.Extensions.Logging;
using Orleans.Concurrency;
using Orleans.Transactions.Abstractions;

namespace Cluster.Tests.Guest;

/// <summary>Grains with state of the package Microsoft.Orleans.Transactions, inside and around our transactions.</summary>
public sealed class OrleansTransactionsTests : IAsyncLifetime
{
    private readonly CollectedLog _log = new();
    private LocalCluster _cluster = null!;

    private static CancellationToken Token => TestContext.Current.CancellationToken;

    private List<string> Warnings => [.. _log.Lines.Where(line => line.Contains("of Orleans.Transactions", StringComparison.Ordinal))];

    public async ValueTask InitializeAsync() => _cluster = await LocalCluster.StartAsync(options =>
    {
        options.ConfigureSilo = silo => silo.UseTransactions().ConfigureLogging(logging => logging.AddProvider(_log));
        options.ConfigureClient = client => client.UseTransactions().Services.AddLogging(logging => logging.AddProvider(_log));
    });

    public ValueTask DisposeAsync() => _cluster.DisposeAsync();

    [LongFact]
    public async Task TheirsInsideOurs_IsWarnedOfOnce_AndWorksAsItDoesOutside()
    {
        var (from, to) = (Stock("from"), Stock("to"));
        await from.AddAsync(10);
        await _cluster.Client.Transactions.RunAsync(_ => from.SuppressAsync(), cancellationToken: Token);
        Assert.Empty(Warnings);

        for (var i = 0; i < 2; i++)
            await _cluster.Client.Transactions.RunAsync(_ => from.MoveAsync(to, 3), cancellationToken: Token);

        Assert.Single(Warnings, line => line.Contains("IStock.MoveAsync", StringComparison.Ordinal));
        Assert.Equal((4, 6), (await from.ReadAsync(), await to.ReadAsync()));
        await Assert.ThrowsAnyAsync<Orleans.Transactions.OrleansTransactionAbortedException>(
            () => _cluster.Client.Transactions.RunAsync(_ => from.MoveAsync(to, 5), cancellationToken: Token));
        Assert.Equal((4, 6), (await from.ReadAsync(), await to.ReadAsync()));
    }

    [LongFact]
    public async Task OursInsideTheirs_IsWarnedOf()
    {
        await Stock("own").AddInOurTransactionAsync(1);

        Assert.Contains("began inside", Assert.Single(Warnings), StringComparison.Ordinal);
    }

    [LongFact]
    public async Task MethodThatMustJoinTheirs_InsideOurs_FailsAtOnce_AndNamesTheAttribute()
    {
        var attempts = 0;

        var refusal = await Assert.ThrowsAsync<NotSupportedException>(() => _cluster.Client.Transactions.RunAsync(
            tx =>
            {
                attempts = tx.Attempt;
                return Stock("joining").JoinAsync();
            },
            cancellationToken: Token));

        Assert.Equal(1, attempts);
        Assert.Contains("IStock.JoinAsync has [Transaction(TransactionOption.Join)]", refusal.Message, StringComparison.Ordinal);
    }

    private IStock Stock(string name) => _cluster.Client.Grains.GetGrain<IStock>(name);
}

public interface IStock : IGrainWithStringKey
{
    [Transaction(TransactionOption.CreateOrJoin)]
    Task AddAsync(int count);

    [Transaction(TransactionOption.Create)]
    Task MoveAsync(IStock target, int count);

    [Transaction(TransactionOption.Create)]
    Task AddInOurTransactionAsync(int count);

    [Transaction(TransactionOption.CreateOrJoin)]
    Task<int> ReadAsync();

    [Transaction(TransactionOption.Suppress)]
    Task SuppressAsync();

    [Transaction(TransactionOption.Join)]
    Task JoinAsync();
}

[GenerateSerializer]
public sealed class StockLevel
{
    [Id(0)]
    public int Count { get; set; }
}

[Reentrant]
public sealed class StockGrain([TransactionalState("level", "Default")] ITransactionalState<StockLevel> level, ClusterClient cluster)
    : Grain, IStock
{
    public Task AddAsync(int count) =>
        level.PerformUpdate(
            now => now.Count = now.Count + count >= 0 ? now.Count + count : throw new InvalidOperationException("Sold out."));

    public async Task MoveAsync(IStock target, int count)
    {
        await target.AddAsync(count);
        await AddAsync(-count);
    }

    public Task AddInOurTransactionAsync(int count) => cluster.Transactions.RunAsync(_ => AddAsync(count));

    public Task<int> ReadAsync() => level.PerformRead(now => now.Count);

    public Task SuppressAsync() => Task.CompletedTask;

    public Task JoinAsync() => Task.CompletedTask;
}
