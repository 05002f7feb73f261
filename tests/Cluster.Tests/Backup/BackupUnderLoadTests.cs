using Cluster.Sagas;
using Cluster.Silo.Backup;
using Cluster.Silo.Compute;
using Cluster.Tests.Transactions;
using Cluster.Transactions;
using Microsoft.Extensions.DependencyInjection;
using static Cluster.Tests.Backup.RestoreTests;

namespace Cluster.Tests.Backup;

/// <summary>Backs up a bank while it transfers money through every mechanism that the platform offers.</summary>
public sealed class BackupUnderLoadTests(ITestOutputHelper output) : IDisposable
{
    private const int Accounts = 8;
    private const int Opening = 100_000;

    private static readonly TransactionOptions Patient = new() { Timeout = TimeSpan.FromMinutes(1) };

    private readonly TemporaryFolder _folder = new();

    private static CancellationToken Token => TestContext.Current.CancellationToken;

    public void Dispose() => _folder.Dispose();

    [LongestFact]
    public Task Backup_OfABankUnderLoad_RestoresItsTotal_AndItsSagasEnd() => RunAsync(backups: 2);

    [LongestFact]
    public Task Backup_OfABankUnderLoad_IsConsistentEveryTime() => RunAsync(backups: 10);

    [LongestFact]
    public async Task Cut_WhoseCoordinatorDies_HoldsWritesOnlyUntilItsLeaseEnds()
    {
        await using var cluster = await RestartingCluster.StartAsync(1);
        var (frozen, cut) = (cluster.Silos["silo-1"].Services.GetRequiredService<FrozenReplicas>(), Guid.NewGuid());
        await frozen.FreezeAsync(cut);

        await Number(cluster.Client, "held").WriteAsync(1, cancellationToken: Token);

        // If the write had not waited for the lease to expire, the cut would still be considered consistent.
        Assert.False(frozen.Keep(cut, TimeSpan.Zero));
    }

    [LongFact]
    public async Task Cut_WhileTheHeapFills_FailsItsBackupWithTheReason()
    {
        await using var cluster = await RestartingCluster.StartAsync(1);
        var services = cluster.Silos["silo-1"].Services;
        var (frozen, cut) = (services.GetRequiredService<FrozenReplicas>(), Guid.NewGuid());
        await frozen.FreezeAsync(cut);
        Assert.NotEmpty(frozen.Read(cut, shard: 0, isHolder: true, offset: 0));

        services.GetRequiredService<MemoryWatch>().Judge(live: 2 * MemoryShares.Current.Heap);

        var failure = Assert.Throws<ClusterException>(() => frozen.Read(cut, shard: 1, isHolder: true, offset: 0));
        Assert.StartsWith("The backup ran out of memory on silo-1.", failure.Message, StringComparison.Ordinal);
        frozen.Drop(cut);
    }

    private async Task RunAsync(int backups)
    {
        await using var bank = await RestartingCluster.StartAsync(3);
        var client = bank.Client;
        await client.Transactions.RunAsync(
            _ => Task.WhenAll(Enumerable.Range(0, Accounts).Select(account => Account(client, account).AddAsync(Opening))), Patient, Token);
        Func<int, Task>[] moves =
        [
            turn => client.Transactions.RunAsync(_ => Account(client, turn).TransferAsync(NameOf(turn + 3), 1), Patient, Token),
            turn => client.Transactions.RunDeclaredAsync(
                new DeclaredTransfer(Account(client, turn), Account(client, turn + 1), 2), Patient, Token),
            turn => client.Transactions.RunAsync(tx => MoveToRegistersAsync(client, tx, turn), Patient, Token),
            turn => MoveBySagasAsync(client, turn),
            turn => CountAsync(client, turn + 1),
        ];
        var (turns, isOver) = (new int[moves.Length], false);
        var load = Task.WhenAll(moves.Select((move, index) => Task.Run(async () =>
        {
            for (; !Volatile.Read(ref isOver); Interlocked.Increment(ref turns[index]))
                await move(turns[index]);
        })));
        var counted = new int[backups];
        for (var backup = 0; backup < backups; backup++)
        {
            var before = turns.ToArray();
            await Eventually.TrueAsync(() => load.IsFaulted || turns.Zip(before).All(pair => pair.First > pair.Second + 1), "money moves");
            counted[backup] = turns[^1];
            await client.Backups.CreateAsync(_folder.File($"{backup}"), cancellationToken: Token);
        }

        Volatile.Write(ref isOver, true);
        await load;
        await bank.StopAsync();

        await using var restored = await RestartingCluster.StartAsync(1);
        for (var backup = 0; backup < backups; backup++)
        {
            await restored.RestoreAsync(_folder.File($"{backup}"), replace: backup > 0);
            await AssertConsistentAsync(restored.Client, counted[backup]);
        }

        output.WriteLine($"Turns of each kind of load: {string.Join(", ", turns)}");
    }

    private static async Task AssertConsistentAsync(ClusterClient client, int countedBefore)
    {
        var total = 0L;
        await client.Transactions.RunAsync(
            async tx =>
            {
                total = 0;
                for (var account = 0; account < Accounts; account++)
                    total += await Account(client, account).BalanceAsync() + (await tx.ReadAsync(Number(client, NameOf(account)))).Value;
            },
            Patient,
            Token);
        Assert.Equal(Accounts * Opening, total);

        await Eventually.TrueAsync(
            async () => (await client.Sagas.ListAsync(1000, Token)).All(saga => saga.State == SagaState.Completed), "all sagas have ended");
        var pots = await Task.WhenAll(Enumerable.Range(0, MoveSaga.Pots).Select(pot => MoveSaga.Pot(client, pot).ReadAsync().AsTask()));
        Assert.Contains(pots, pot => pot.Exists);
        Assert.Equal(0, pots.Sum(pot => pot.Value?.Value ?? 0));

        // Each count was written after the previous one was acknowledged, so they descend, by at most one.
        long[] counts =
        [
            (await Note(client, "count").ReadAsync()).Number,
            (await Number(client, "count/a").ReadAsync()).Value,
            await client.Registers.Counter("count").ReadAsync(Token),
            (await Number(client, "count/b").ReadAsync()).Value,
        ];
        Assert.Equal(counts.OrderDescending(), counts);
        Assert.InRange(counts[^1], Math.Max(countedBefore, counts[0] - 1), counts[0]);
    }

    private static async Task MoveToRegistersAsync(ClusterClient client, ClusterTransaction tx, int turn)
    {
        await Account(client, turn).AddAsync(-2);
        foreach (var register in new[] { Number(client, NameOf(turn)), Number(client, NameOf(turn + 5)) })
            tx.Write(register, (await tx.ReadAsync(register)).Value + 1);
    }

    private static Task MoveBySagasAsync(ClusterClient client, int turn) => Task.WhenAll(Enumerable.Range(turn, 2).Select(async pot =>
        await (await client.Sagas.StartAsync("move", $"{turn}-{pot}", new Move(pot), Token)).WaitAsync(Token)));

    private static async Task CountAsync(ClusterClient client, int count)
    {
        await Note(client, "count").WriteAsync(count);
        await Number(client, "count/a").WriteAsync(count);
        await client.Registers.Counter("count").AddAsync(1);
        await Number(client, "count/b").WriteAsync(count);
    }

    private static string NameOf(int account) => $"account-{account % Accounts}";

    private static IAccountGrain Account(ClusterClient client, int account) => client.Grains.GetGrain<IAccountGrain>(NameOf(account));
}
