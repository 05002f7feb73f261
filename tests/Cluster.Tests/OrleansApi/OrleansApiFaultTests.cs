using Orleans.Transactions;

namespace Cluster.Tests.OrleansApi;

public sealed class OrleansApiFaultTests(PurseCluster cluster) : IClassFixture<PurseCluster>
{
    private const int Workers = 8;

    private static CancellationToken Token => TestContext.Current.CancellationToken;

    /// <summary>Each worker pays from its own purse into a common one, so its balance shows which of its payments took effect.</summary>
    [LongestFact]
    public async Task SiloKilledUnderLoad_CommitsStay_AbortsLeaveNothing_AndCoinsAreConserved()
    {
        using var stop = new CancellationTokenSource();
        var (committed, inDoubt) = (new int[Workers], new int[Workers]);
        await Task.WhenAll(Enumerable.Range(0, Workers).Select(worker => Of(worker).AddAsync(1_000_000 - Coins.Opening)));
        var workers = Task.WhenAll(Enumerable.Range(0, Workers).Select(worker => Task.Run(() => PayAsync(worker), Token)));

        await CommitsAsync();
        await cluster.Silos.KillSiloAsync("silo-2");
        await CommitsAsync();
        await cluster.Silos.StartSiloAsync("silo-2", Token);
        await cluster.Silos.KillSiloAsync("silo-1");
        await CommitsAsync();
        await stop.CancelAsync();
        await workers;

        var coins = await cluster.Cluster.Transactions.RunAsync(
            _ => Task.WhenAll(Enumerable.Range(0, Workers + 1).Select(purse => Of(purse).ReadAsync())),
            new() { Timeout = TimeSpan.FromMinutes(2) },
            Token);
        Assert.Equal((Workers * 1_000_000) + Coins.Opening, coins.Sum());
        Assert.All(coins[..Workers], (left, worker) => Assert.InRange(1_000_000 - left - committed[worker], 0, inDoubt[worker]));

        Task CommitsAsync()
        {
            var before = committed.Sum();
            return Eventually.TrueAsync(() => committed.Sum() > before + 100 || workers.IsFaulted, "payments commit");
        }

        async Task PayAsync(int worker)
        {
            while (!stop.IsCancellationRequested)
            {
                try
                {
                    await cluster.Transactions.RunTransaction(
                        TransactionOption.Create, () => Task.WhenAll(Of(worker).JoinAndAddAsync(-1), Of(Workers).JoinAndAddAsync(1)));
                    committed[worker]++;
                }
                catch (OrleansTransactionException failure)
                {
                    inDoubt[worker] += failure is OrleansTransactionInDoubtException ? 1 : 0;
                }
            }
        }
    }

    private IPurse Of(int purse) => cluster.Cluster.Grains.GetGrain<IPurse>($"{purse}");
}
