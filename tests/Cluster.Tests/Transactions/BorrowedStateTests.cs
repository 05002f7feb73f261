using Cluster.Silo.Transactions.Durability;
using Cluster.Silo.Transactions.Hosting;
using Cluster.Silo.Transactions.Protocol;
using Cluster.Tests.Registers;
using Cluster.Transactions;
using Cluster.Transactions.Declared;
using Microsoft.Extensions.DependencyInjection;
using Orleans.Core.Internal;

namespace Cluster.Tests.Transactions;

/// <summary>Tests borrowed states through the public API, on three silos.</summary>
[Collection(SharedTransactions.Name)]
public sealed class BorrowedStateTests(RegisterCluster cluster)
{
    private static readonly TransactionOptions Patient = new() { Timeout = TimeSpan.FromMinutes(1) };

    private static CancellationToken Token => TestContext.Current.CancellationToken;

    private ClusterTransactions Transactions => cluster.Client.Transactions;

    [LongFact]
    public async Task OrdinaryTransaction_OverALentState_GetsItsValue()
    {
        var (from, to) = (Account("lent/written/a"), Account("lent/written/b"));
        var moved = await LendAsync(from, to);

        var seen = await Transactions.RunAsync(
            async _ =>
            {
                await to.AddAsync(5);
                return await to.BalanceAsync();
            },
            Patient,
            Token);

        Assert.Equal(moved + 5, seen);
        Assert.Equal(moved + 4, await Transactions.RunDeclaredAsync(new DeclaredTransfer(to, from, 1), Patient, Token));
    }

    [LongFact]
    public async Task Snapshot_AfterTheSequencerAndTheGrainHaveGone_GetsTheLentValue()
    {
        var (from, to) = (Account("lent/orphan/a"), Account("lent/orphan/b"));
        var moved = await LendAsync(from, to);

        await cluster.Client.Grains.GetGrain<IDeclaredSequencer>(0).AsReference<IGrainManagementExtension>().DeactivateOnIdle(Token);
        await to.DeactivateAsync();

        Assert.Equal(moved, await Transactions.ReadAsync(_ => to.BalanceAsync(), Patient, Token));
    }

    [LongFact]
    public async Task State_NoLongerUsed_IsReturned()
    {
        var (from, to) = (Account("lent/idle/a"), Account("lent/idle/b"));
        var moved = await LendAsync(from, to);

        await Eventually.TrueAsync(async () => !await IsLentAsync(to), "the state is returned");

        Assert.Equal(moved, await Transactions.ReadAsync(_ => to.BalanceAsync(), Patient, Token));
    }

    /// <summary>Transfers until the target's state is recorded as lent, and then once more.</summary>
    /// <returns>The target's balance.</returns>
    private async Task<long> LendAsync(IAccountGrain from, IAccountGrain to)
    {
        await Transactions.RunAsync(_ => from.AddAsync(1_000_000), Patient, Token);
        var moved = 0L;
        await Eventually.TrueAsync(
            async () =>
            {
                await TransferAsync(20);
                return await IsLentAsync(to);
            },
            "the state is lent");
        await TransferAsync(1);
        return moved;

        async Task TransferAsync(int times)
        {
            for (; times > 0; times--, moved++)
                await Transactions.RunDeclaredAsync(new DeclaredTransfer(from, to, 1), Patient, Token);
        }
    }

    /// <summary>Whether the state is lent, or a prepared transaction would lend it.</summary>
    private async Task<bool> IsLentAsync(IAccountGrain account)
    {
        var stored = await cluster.Silos[0].Services.GetRequiredService<ParticipantStore>().ReadAsync(account.GetGrainId().ToString());
        var record = stored.Value is { } bytes ? ParticipantRecordCodec.Decode(bytes) : ParticipantRecord.Empty;
        return record.Items.Values.Select(item => item.Value).Concat(record.Prepared.Values.SelectMany(promise => promise.Writes.Values))
            .Any(value => Loan.IsMark(value));
    }

    private IAccountGrain Account(string name) => cluster.Client.Grains.GetGrain<IAccountGrain>(name);
}
