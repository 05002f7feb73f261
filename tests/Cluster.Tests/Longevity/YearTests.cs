using Cluster.Learning;
using Cluster.Registers.Protocol;
using Cluster.Sagas;
using Cluster.Silo.Stores;
using Cluster.Tests.Backup;
using Microsoft.Extensions.DependencyInjection;

namespace Cluster.Tests.Longevity;

/// <summary>400 days of mixed work on three silos, in rounds of ten days. Every eighth round, they are stopped for that time.</summary>
public sealed class YearTests(ITestOutputHelper output)
{
    private const int Rounds = 40;
    private const int DaysPerRound = 10;
    private const int LoanRounds = 10;
    private const int SagasPerRound = 40;
    private const int OrdersPerRound = 20;

    private AgingCluster _aging = null!;

    private static CancellationToken Token => TestContext.Current.CancellationToken;

    private ClusterClient Client => _aging.Client;

    [LongestFact]
    public async Task MixedWork_For400Days_StaysRight_AndWhatIsStoredLevelsOff()
    {
        await using var aging = _aging = await AgingCluster.StartAsync(3, new()
        {
            ["Cluster:Backup:Path"] = "store://main/backups",
            ["Cluster:Backup:Period"] = "00:00:10",
            ["Cluster:Backup:Keep"] = "2",
            ["Cluster:Backup:Tables"] = "true",
        });
        await aging.ExecuteAsync("CREATE TABLE sales (round INT, id BIGINT, large BOOLEAN)");
        await Client.Registers.Get<string>("first").WriteAsync("day 0", cancellationToken: Token);
        var curves = new List<Dictionary<string, long>>();
        for (var round = 0; round < Rounds; round++)
        {
            // Files have the real time, so a sweep by the moved clock would also delete those in use. The test sweeps between the rounds.
            foreach (var silo in aging.Cluster.Silos.Values)
                await silo.Services.GetRequiredService<TemporaryFiles>().StopAsync(Token);

            await Task.WhenAll(UseRegistersAndLocksAsync(round), UseSagasAsync(round), UseOrdersAsync(round), UseTablesAsync(round));
            curves.Add(await MeasureAsync());
            var values = curves[^1].Select(curve => $"{curve.Key} {curve.Value}");
            output.WriteLine($"day {round * DaysPerRound,3}: {string.Join(", ", values)}");
            await PassTimeAsync(isStopped: round % 8 == 7);
        }

        Assert.Equal("day 0", (await Client.Registers.Get<string>("first").ReadAsync(cancellationToken: Token)).Value);
        Assert.All(await Client.Backups.CheckAsync(cancellationToken: Token), backup => Assert.True(backup.IsWhole));

        // Steady growth would put the last quarter at 1.6 times the level that is reached by day 250.
        Assert.All(curves[0].Keys, name => Assert.InRange(
            curves.Skip(30).Average(curve => curve[name]), 0, 1.2 * curves.Take(25).Max(curve => curve[name])));
    }

    private async Task UseRegistersAndLocksAsync(int round)
    {
        string[] names = [.. Enumerable.Range(0, 500).Select(number => $"session/{round}/{number}")];
        await Client.Registers.WriteManyAsync(
            names.ToDictionary(name => name, _ => new byte[2000]), timeToLive: TimeSpan.FromDays(15), cancellationToken: Token);
        await Task.WhenAll(names.Select(async name => await (await Client.Locks.AcquireAsync(name, Token)).DisposeAsync()));
        Assert.Equal(round >= 1, await ExistsAsync(round - 1));
        Assert.False(await ExistsAsync(round - 2));

        async Task<bool> ExistsAsync(int of) =>
            (await Client.Registers.Get<byte[]>($"session/{of}/0").ReadAsync(cancellationToken: Token)).Exists;
    }

    /// <summary>A loan of 95 days outlives the records of finished sagas three times, and must still be compensated.</summary>
    private async Task UseSagasAsync(int round)
    {
        await Client.Sagas.StartAsync("loan", $"long-{round}", new Loan((LoanRounds * DaysPerRound) - 5, IsRepaid: false), Token);
        await Task.WhenAll(Enumerable.Range(0, SagasPerRound).Select(async number =>
            await (await Client.Sagas.StartAsync("loan", $"short-{round}-{number}", new Loan(0, true), Token)).WaitAsync(Token)));
        await _aging.CheckSagasAsync();

        // Only the cluster's own check may wake the loan that is due, so the test watches the pots.
        var (repaid, open) = ((round + 1) * SagasPerRound, Math.Min(round + 1, LoanRounds));
        await Eventually.GivesAsync(async () => (await PotAsync(0), await PotAsync(1)), pots => pots == (-repaid - open, repaid));
        if (round >= LoanRounds)
            Assert.Equal(SagaState.Compensated, (await Client.Sagas.Get($"long-{round - LoanRounds}").WaitAsync(Token)).State);

        async Task<int> PotAsync(int pot) => (await MoveSaga.Pot(Client, pot).ReadAsync(cancellationToken: Token)).Value!.Value;
    }

    private Task UseOrdersAsync(int round) => Task.WhenAll(Enumerable.Range(0, OrdersPerRound).Select(async number =>
    {
        await Client.Transactions.RunAsync(_ => Order(round, number).PlaceAsync("pear"), null, Token);
        if (round < 3)
            return;

        await Client.Transactions.RunAsync(
            async _ =>
            {
                Assert.Equal(["pear"], await Order(round - 3, number).ReadAsync());
                await Order(round - 3, number).CloseAsync();
            },
            null,
            Token);
    }));

    private async Task UseTablesAsync(int round)
    {
        await _aging.ExecuteAsync($"INSERT INTO sales SELECT {round}, i, i > 50 FROM range(100) t(i)");
        await _aging.ExecuteAsync($"DELETE FROM sales WHERE round <= {round - 5}");
        await _aging.ExecuteAsync("VACUUM sales");
        var sales = await Client.Learning.ReadTableAsync("sales", null, Token);
        await new LogisticRegression().FitAsync(sales, "large", cancellationToken: Token);
        Assert.Equal(100 * Math.Min(round + 1, 5), sales.Rows);
    }

    private IShortOrderGrain Order(int round, int number) => Client.Grains.GetGrain<IShortOrderGrain>($"{round}/{number}");

    private async Task PassTimeAsync(bool isStopped)
    {
        await _aging.DeactivateGrainsAsync();
        var stopped = isStopped ? await _aging.Cluster.StopAsync() : [];
        _aging.Clock.Advance(TimeSpan.FromDays(DaysPerRound));
        if (isStopped)
        {
            await _aging.Cluster.StartAsync(stopped);
            await _aging.Cluster.ConnectAsync();
        }

        await _aging.Get<TemporaryFiles>().SweepAsync(Token);

        // The silos look for shards to sweep and for logs to compact every few seconds.
        await Task.Delay(TimeSpan.FromSeconds(2), Token);
    }

    private async Task<Dictionary<string, long>> MeasureAsync()
    {
        var rows = await _aging.ListRowsAsync();
        return new()
        {
            ["register KiB"] = _aging.RegisterBytes >> 10,
            ["log KiB"] = new DirectoryInfo(_aging.Cluster.FolderOf("silo-1")).GetFiles().Sum(file => file.Length) >> 10,
            ["sagas"] = (await _aging.ListReservedAsync(ReservedNames.Sagas)).Length,
            ["states"] = (await _aging.ListReservedAsync(ReservedNames.Participants)).Length,
            ["rows"] = rows.Count,
            ["files"] = Directory.GetFileSystemEntries(_aging.StoreFolder, "*", SearchOption.AllDirectories).Length,
        };
    }
}
