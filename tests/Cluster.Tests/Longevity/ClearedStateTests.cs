using Cluster.Registers;
using Cluster.Registers.Protocol;
using Cluster.Silo.Transactions.Durability;
using Cluster.Silo.Transactions.Hosting;
using Cluster.Silo.Transactions.Protocol;
using Cluster.Transactions.Calling;
using Orleans.Core.Internal;

namespace Cluster.Tests.Longevity;

public sealed class ClearedStateTests
{
    private static CancellationToken Token => TestContext.Current.CancellationToken;

    [LongestFact]
    public async Task ClearedStates_ThatAnEarlierActivationWrote_LoseTheirRecords_WithoutAnotherCall()
    {
        await using var aging = await AgingCluster.StartAsync(3);
        var orders = Enumerable.Range(0, 20).Select(number => aging.Client.Grains.GetGrain<IShortOrderGrain>($"{number}")).ToList();
        await Task.WhenAll(orders.Select(order => aging.Client.Transactions.RunAsync(_ => order.PlaceAsync("pear"), null, Token)));
        await Eventually.TrueAsync(async () => (await ReadAllAsync()).All(record => record.Committed.IsEmpty), "the commits are forgotten");
        await Task.WhenAll(orders.Select(order => aging.Client.Transactions.RunAsync(_ => order.CloseAsync(), null, Token)));

        await UntilOnlyTheFloorIsLeftAsync(aging);

        async Task<IEnumerable<ParticipantRecord>> ReadAllAsync()
        {
            await aging.DeactivateGrainsAsync();
            var registers = aging.Client.Registers;
            var names = orders.Select(order => ParticipantStore.Prefix + order.GetGrainId());
            var reads = names.Select(name => registers.ReadOp(name, RegisterDurability.Durable, null));
            return (await registers.ExecuteAsync([.. reads], Token)).Select(read => ParticipantRecordCodec.Decode(read.Value!));
        }
    }

    [LongFact]
    public async Task State_ThatWasOnlyRead_LeavesNoRecord()
    {
        await using var aging = await AgingCluster.StartAsync(1);
        var order = aging.Client.Grains.GetGrain<IShortOrderGrain>("unknown");

        Assert.Empty(await aging.Client.Transactions.ReadAsync(_ => order.ReadAsync(), null, Token));

        await UntilOnlyTheFloorIsLeftAsync(aging);
    }

    [LongFact]
    public async Task Activations_ThatEndWhileTheyTakeOver_LeaveNoRecord()
    {
        await using var aging = await AgingCluster.StartAsync(1);
        var orders = Enumerable.Range(0, 50).Select(number => aging.Client.Grains.GetGrain<IShortOrderGrain>($"{number}"));

        await Task.WhenAll(orders.Select(async order =>
        {
            await order.AsReference<ITransactionParticipantExtension>().WakeAsync();
            await order.AsReference<IGrainManagementExtension>().DeactivateOnIdle();
        }));

        await UntilOnlyTheFloorIsLeftAsync(aging);
    }

    [LongFact]
    public async Task ClearedState_IsTransactional_LosesItsRecord_AndStartsAgainInALaterEpoch()
    {
        await using var aging = await AgingCluster.StartAsync(2);
        var transactions = aging.Client.Transactions;
        var (order, kept) = (Order("closed"), Order("kept"));
        await transactions.RunAsync(_ => Task.WhenAll(order.PlaceAsync("pear"), kept.PlaceAsync("plum")), null, Token);
        await Assert.ThrowsAsync<InvalidOperationException>(() => transactions.RunAsync(
            async _ =>
            {
                await order.CloseAsync();
                Assert.Empty(await order.ReadAsync());
                throw new InvalidOperationException("Undo it.");
            },
            null,
            Token));
        Assert.Equal(["pear"], await transactions.ReadAsync(_ => order.ReadAsync(), null, Token));

        await transactions.RunAsync(_ => Task.WhenAll(order.CloseAsync(), kept.PlaceAsync("fig")), null, Token);
        var epoch = await EpochOfAsync(order);
        await Eventually.TrueAsync(IsDeletedAsync, "the record is deleted");
        await transactions.RunAsync(_ => order.PlaceAsync("apple"), null, Token);

        Assert.True(await EpochOfAsync(order) > epoch);
        Assert.Equal(["apple"], await transactions.ReadAsync(_ => order.ReadAsync(), null, Token));
        Assert.Equal(["plum", "fig"], await transactions.ReadAsync(_ => kept.ReadAsync(), null, Token));

        IShortOrderGrain Order(string name) => aging.Client.Grains.GetGrain<IShortOrderGrain>(name);

        // An activation that ends before the other writer has confirmed the commit leaves the record to the next one.
        async Task<bool> IsDeletedAsync()
        {
            Assert.Empty(await transactions.ReadAsync(_ => order.ReadAsync(), null, Token));
            await aging.DeactivateGrainsAsync();
            return await EpochOfAsync(order) is null;
        }

        async Task<long?> EpochOfAsync(IGrain grain)
        {
            var read = aging.Client.Registers.ReadOp(ParticipantStore.Prefix + grain.GetGrainId(), RegisterDurability.Durable, null);
            var reply = await aging.Client.Registers.ExecuteAsync(read, Token);
            Assert.Equal(RegisterReplyKind.Done, reply.Kind);
            return reply.Value is null ? null : ParticipantRecordCodec.DecodeStamp(reply.Value).Epoch;
        }
    }

    private static Task<string[]> UntilOnlyTheFloorIsLeftAsync(AgingCluster aging) => Eventually.GivesAsync(
        async () =>
        {
            try
            {
                await aging.DeactivateGrainsAsync();
                return await aging.ListReservedAsync(ParticipantStore.Prefix);
            }
            catch (OutcomeUnknownException late)
            {
                // A listing of all shards can miss its deadline on a busy machine. If it never succeeds, the failure shows this text.
                return [late.Message];
            }
        },
        names => names is [ParticipantStore.Prefix + EpochFloor.Name]);
}
