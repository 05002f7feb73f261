using System.Transactions;
using Cluster.Sagas;
using Cluster.Tests.Transactions;
using Cluster.Transactions;
using Microsoft.EntityFrameworkCore;
using Microsoft.EntityFrameworkCore.Infrastructure;

namespace Cluster.Tests.Sagas;

/// <summary>Sagas, outbox handlers and transactions in an application that uses EF Core and <see cref="TransactionScope"/>.</summary>
public sealed class EntityFrameworkTests(ShopApplication shop) : IClassFixture<ShopApplication>
{
    private readonly string _id = Guid.NewGuid().ToString("N");
    private readonly ClusterClient _cluster = shop.Client;

    private static CancellationToken Token => TestContext.Current.CancellationToken;

    private IAccountGrain Account => _cluster.Grains.GetGrain<IAccountGrain>(_id);

    [LongFact]
    public async Task Sagas_ThatTakeAContext_SaveOnlyTheirOwnRows()
    {
        Assert.Equal(SagaState.Compensated, await RunSagaAsync(nameof(SavingSaga), new Order($"{_id}refused", "refuse")));
        var states = await Task.WhenAll(Enumerable.Range(0, 10).Select(i => RunSagaAsync(nameof(SavingSaga), new Order($"{_id}{i}"))));

        Assert.All(states, state => Assert.Equal(SagaState.Completed, state));
        Assert.Equal(Enumerable.Range(0, 10).Select(i => $"{i}=1"), await shop.RowsAsync(_id));
    }

    [LongFact]
    public async Task Handler_ThatTakesAContext_GetsANewOneForEachMessage()
    {
        foreach (var order in (Order[])[new($"{_id}dropped", "unsaved"), new($"{_id}kept")])
        {
            await RunAsync(async tx =>
            {
                tx.Send(order);
                await Account.AddAsync(1);
            });
            await Eventually.TrueAsync(() => Script.Of(order.Id).Count("handled") > 0, "the message is handled");
        }

        Assert.Equal(["kept=1"], await shop.RowsAsync(_id));
    }

    [LongTheory]
    [InlineData("", SagaState.Completed, 2, 5)]
    [InlineData("add", SagaState.Compensated, 0, 0)]
    [InlineData("end", SagaState.Compensated, 0, 5)]
    public async Task ApplyAsync_WithLostResponsesAndRefusals_TakesEffectOnce(string mishap, SagaState state, int rows, long balance)
    {
        Assert.Equal(state, await RunSagaAsync(nameof(ApplyingSaga), new Order(_id, mishap)));

        Assert.Equal((rows, balance), ((await shop.RowsAsync(_id)).Count, await BalanceAsync()));
    }

    [LongTheory]
    [InlineData(false)]
    [InlineData(true)]
    public async Task EnlistAsync_OfAContext_CommitsOrAbortsItsRowsWithTheGrains(bool retries)
    {
        await using var db = new ShopContext(shop.Options(retries));

        await Assert.ThrowsAsync<InvalidOperationException>(() => RunAsync(tx => SaveAsync(tx, "x", "y", amount: -1)));
        await RunAsync(tx => SaveAsync(tx, "a", "b", amount: 7));
        Assert.Equal(2, await db.Items.CountAsync(item => item.Id.StartsWith(_id), Token));
        db.Items.Add(new Item($"{_id}outside"));
        await db.SaveChangesAsync(Token);

        Assert.Equal(["a=1", "b=1", "outside=1"], await shop.RowsAsync(_id));
        Assert.Equal(7, await BalanceAsync());

        async Task SaveAsync(ClusterTransaction tx, string first, string second, long amount)
        {
            await tx.EnlistAsync(db, cancellationToken: Token);
            db.Items.AddRange(new Item(_id + first), new Item(_id + second));
            await db.SaveChangesAsync(Token);
            await Account.AddAsync(amount);
        }
    }

    [LongFact]
    public async Task EnlistAsync_AfterASerializationFailure_RetriesWithFreshRows()
    {
        await using var db = new ShopContext(shop.Options());
        await using var other = new ShopContext(shop.Options());
        var contested = other.Items.Add(new Item($"{_id}n")).Entity;
        await other.SaveChangesAsync(Token);

        await RunAsync(async tx =>
        {
            await tx.EnlistAsync(db, cancellationToken: Token);
            (await db.Items.SingleAsync(item => item.Id == contested.Id, Token)).Count += 10;
            contested.Count = 100;
            await other.SaveChangesAsync(Token);
            await db.SaveChangesAsync(Token);
        });

        Assert.Equal(["n=110"], await shop.RowsAsync(_id));
    }

    [LongFact]
    public async Task EnlistAsync_OfAContextThatTheCodeDisposes_Commits_UnlessItIsPooled()
    {
        var pool = new PooledDbContextFactory<ShopContext>(shop.Options());

        await RunAsync(tx => SaveAsync(tx, new ShopContext(shop.Options()), "own"));
        var refusal = await Assert.ThrowsAsync<InvalidOperationException>(
            () => RunAsync(tx => SaveAsync(tx, pool.CreateDbContext(), "no")));

        Assert.Contains("Create the context before RunAsync", refusal.Message, StringComparison.Ordinal);
        Assert.Equal(["own=1"], await shop.RowsAsync(_id));

        async Task SaveAsync(ClusterTransaction tx, ShopContext context, string name)
        {
            await using var db = context;
            await tx.EnlistAsync(db, cancellationToken: Token);
            db.Items.Add(new Item(_id + name));
            await db.SaveChangesAsync(Token);
        }
    }

    [LongFact]
    public async Task EnlistAsync_OfAContextThatTracksEntities_IsRefused()
    {
        await using var db = new ShopContext(shop.Options());
        db.Items.Add(new Item(_id));

        var refusal = await Assert.ThrowsAsync<InvalidOperationException>(() => RunAsync(tx => tx.EnlistAsync(db)));

        Assert.Contains("already tracks an entity of type Item", refusal.Message, StringComparison.Ordinal);
    }

    [LongestFact]
    public async Task SaveChanges_AfterTheTransactionHasTimedOut_SavesNothing_AndLeavesAUsableContextInThePool()
    {
        var pool = new PooledDbContextFactory<ShopContext>(shop.Options());
        Exception? late = null;
        using var timeout = new CancellationTokenSource();
        await using (var db = await pool.CreateDbContextAsync(Token))
        {
            await Assert.ThrowsAnyAsync<OperationCanceledException>(() => _cluster.Transactions.RunAsync(
                async tx =>
                {
                    await tx.EnlistAsync(db, cancellationToken: Token);
                    await timeout.CancelAsync();
                    await Eventually.TrueAsync(() => db.Database.GetDbConnection().State == default, "the connection is closed");
                    db.Items.Add(new Item(_id + "late"));
                    late = await Record.ExceptionAsync(() => db.SaveChangesAsync(Token));
                },
                cancellationToken: timeout.Token));
        }

        Assert.NotNull(late);
        await using var next = await pool.CreateDbContextAsync(Token);
        next.Items.Add(new Item(_id + "next"));
        await next.SaveChangesAsync(Token);
        Assert.Equal(["next=1"], await shop.RowsAsync(_id));
    }

    [LongTheory]
    [InlineData(false, "inner=1")]
    [InlineData(true, "inner=1 outer=1")]
    public async Task EnlistAsync_InATransactionScope_LeavesTheScopesWorkToTheScope(bool completes, string rows)
    {
        using (var scope = new TransactionScope(TransactionScopeAsyncFlowOption.Enabled))
        {
            await using var outer = shop.Source.CreateCommand($"""INSERT INTO "Items" VALUES ('{_id}outer', 1)""");
            await outer.ExecuteNonQueryAsync(Token);
            await RunAsync(async tx =>
            {
                await using var database = await tx.EnlistAsync(shop.Source, cancellationToken: Token);
                await using var inner = database.CreateCommand($"""INSERT INTO "Items" VALUES ('{_id}inner', 1)""");
                if (await StepBarrier.EnterAsync(database.Transaction, _id, SagaOperation.Run, Token) == LedgerVerdict.Proceed)
                    await inner.ExecuteNonQueryAsync(Token);
            });
            if (completes)
                scope.Complete();
        }

        Assert.Equal(rows.Split(' '), await shop.RowsAsync(_id));
    }

    private Task RunAsync(Func<ClusterTransaction, Task> code) =>
        _cluster.Transactions.RunAsync(code, new() { Timeout = TimeSpan.FromMinutes(1) }, Token);

    private Task<long> BalanceAsync() => _cluster.Transactions.RunAsync(_ => Account.BalanceAsync(), cancellationToken: Token);

    private async Task<SagaState> RunSagaAsync(string kind, Order order) =>
        (await (await _cluster.Sagas.StartAsync(kind, order.Id, order, Token)).WaitAsync(Token)).State;
}
