using Cluster.Transactions;

namespace Cluster.Tests.OrleansApi;

/// <summary>The client's calls follow the same rule in a transaction of Orleans' API as in <c>RunAsync</c>.</summary>
public sealed class OrleansApiJoiningTests(PurseCluster cluster) : IClassFixture<PurseCluster>
{
    private static CancellationToken Token => TestContext.Current.CancellationToken;

    [LongTheory]
    [InlineData(false, 0)]
    [InlineData(true, 9)]
    public async Task Calls_InATransactionOfOrleansApi_JoinOrThrow_UnlessSuppressed(bool commits, int stock)
    {
        var name = $"{Guid.NewGuid()}";
        var (register, purse) = (cluster.Cluster.Registers.Get<int>(name), cluster.Cluster.Grains.GetGrain<IPurse>(name));
        var other = cluster.Cluster.Grains.GetGrain<IPurse>($"{name}/other");

        await cluster.Transactions.RunTransaction(TransactionOption.Create, async () =>
        {
            using (ClusterTransaction.Suppress())
                await other.AddAsync(1);
            await purse.JoinAndAddAsync(stock);
            await register.WriteAsync(9, cancellationToken: Token);
            await Assert.ThrowsAsync<InvalidOperationException>(() => cluster.Cluster.Data.Get(name).CancelAsync(Token));
            return commits;
        });

        Assert.Equal(stock, (await register.ReadAsync(cancellationToken: Token)).Value);
        Assert.Equal((100 + stock, 101), (await purse.ReadAsync(), await other.ReadAsync()));
    }
}
