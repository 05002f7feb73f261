using Cluster.Locks.Fencing;
using Cluster.Registers;
using Cluster.Tests.Registers;
using Cluster.Transactions;
using Microsoft.Extensions.DependencyInjection;
using Orleans.Placement;

namespace Cluster.Tests.Transactions;

/// <summary>A register's own methods join the transaction in which they are called, or throw.</summary>
[Collection(SharedTransactions.Name)]
public sealed class JoiningCallTests(RegisterCluster cluster)
{
    private static readonly TransactionOptions Patient = new() { Timeout = TimeSpan.FromMinutes(1) };
    private readonly Register<int> _stock = cluster.Client.Registers.Get<int>($"stock/{Guid.NewGuid()}");

    private static CancellationToken Token => TestContext.Current.CancellationToken;

    private ClusterRegisters Registers => cluster.Client.Registers;

    [LongTheory]
    [InlineData("write", 9)]
    [InlineData("update", 9)]
    [InlineData("many", 9)]
    [InlineData("delete", 0)]
    [InlineData("compare and delete", 0)]
    public async Task Change_IsUndoneByAnAbort_AndAppliedOnceByARetry(string how, int expected)
    {
        var before = await _stock.WriteAsync(10, cancellationToken: Token);

        await AbortAsync(ChangeAsync);
        Assert.Equal(10, await ReadAsync());

        await RunAsync(async tx =>
        {
            await ChangeAsync();
            Assert.Equal((expected, expected), (await ReadAsync(), (await tx.ReadAsync(_stock, Token)).Value));
            tx.Enlist(new RecordingParticipant("hesitant", () => tx.Attempt < 2 ? TransactionVote.No : TransactionVote.Yes));
        });
        Assert.Equal(expected, await ReadAsync());

        async Task ChangeAsync() => await (how switch
        {
            "write" => _stock.WriteAsync(await ReadAsync() - 1, cancellationToken: Token).AsTask(),
            "update" => _stock.UpdateAsync(now => now.Value - 1, Token).AsTask(),
            "many" => Registers.WriteManyAsync([KeyValuePair.Create(_stock.Name, 9)], cancellationToken: Token),
            "delete" => _stock.DeleteAsync(cancellationToken: Token).AsTask(),
            _ => (Task)_stock.CompareAndDeleteAsync(before.Version, Token).AsTask(),
        });
    }

    [LongFact]
    public async Task CompareAndSet_SeesTheTransactionsOwnWrites_WhoseVersionsMatchNothingLater()
    {
        var last = RegisterVersion.None;
        await RunAsync(async tx =>
        {
            tx.Write(_stock, 1);
            await Task.WhenAll(Enumerable.Range(0, 5).Select(_ => _stock.UpdateAsync(now => now.Value + 1, Token).AsTask()));
            var read = await _stock.ReadAsync(cancellationToken: Token);
            last = (await _stock.CompareAndSetAsync(read.Version, read.Value * 2, cancellationToken: Token)).Current.Version;
            Assert.False((await _stock.CompareAndSetAsync(read.Version, -1, cancellationToken: Token)).Succeeded);
            Assert.False((await _stock.CompareAndSetAsync(RegisterVersion.None, -1, cancellationToken: Token)).Succeeded);
        });

        Assert.False((await _stock.CompareAndSetAsync(last, -1, cancellationToken: Token)).Succeeded);
        Assert.Equal(12, await ReadAsync());
    }

    [LongTheory]
    [InlineData(false)]
    [InlineData(true)]
    public async Task Read_OfARegisterThatChangesMeanwhile_IsRetried(bool isOfMany)
    {
        var other = cluster.Other.Registers.Get<int>(_stock.Name);
        var (hasRead, isChanged) = (new TaskCompletionSource(), new TaskCompletionSource());
        var reading = cluster.Client.Transactions.ReadAsync(
            async _ =>
            {
                var value = isOfMany
                    ? (await Registers.ReadManyAsync<int>([_stock.Name], cancellationToken: Token))[_stock.Name].Value
                    : await ReadAsync();
                hasRead.TrySetResult();
                await isChanged.Task;
                return value;
            },
            Patient,
            Token);

        await hasRead.Task;
        await other.WriteAsync(7, cancellationToken: Token);
        isChanged.SetResult();

        Assert.Equal(7, await reading);
    }

    [LongFact]
    public async Task FencedRegister_InATransactionThatAborts_KeepsItsValue()
    {
        var fenced = new FencedRegister<int>(Registers, _stock.Name);

        await AbortAsync(() => fenced.WriteAsync(1, token: 5, Token).AsTask());

        Assert.False((await fenced.PeekAsync(cancellationToken: Token)).Exists);
    }

    [LongTheory]
    [InlineData("weak", "consistency level")]
    [InlineData("memory", "in memory")]
    [InlineData("client", "another ClusterClient")]
    [InlineData("write in a grain", "where the transaction was begun")]
    [InlineData("read in a grain", "where the transaction was begun")]
    [InlineData("sql", "ClusterSql.ExecuteAsync")]
    [InlineData("sql in a grain", "ClusterSql.ExecuteAsync")]
    public async Task Call_ThatCannotJoin_NamesTheCauseAndTheRemedy(string how, string cause)
    {
        var clerk = cluster.Client.Grains.GetGrain<IClerkGrain>(_stock.Name);

        var refusal = await Assert.ThrowsAsync<InvalidOperationException>(() => RunAsync(_ => how switch
        {
            "weak" => _stock.WriteAsync(1, ConsistencyLevel.Eventual, cancellationToken: Token).AsTask(),
            "memory" => Registers.Get<int>(_stock.Name, RegisterDurability.Replicated).WriteAsync(1, cancellationToken: Token).AsTask(),
            "client" => cluster.Other.Registers.Get<int>(_stock.Name).WriteAsync(1, cancellationToken: Token).AsTask(),
            "write in a grain" => clerk.WriteAsync(),
            "read in a grain" => clerk.ReadAsync(),
            "sql" => cluster.Client.Sql.ExecuteAsync($"INSERT INTO orders VALUES (1)", Token),
            _ => clerk.InsertAsync(),
        }));

        Assert.Contains(cause, refusal.Message, StringComparison.Ordinal);
        Assert.Contains("ClusterTransaction.Suppress()", refusal.Message, StringComparison.Ordinal);
        Assert.Equal(0, await ReadAsync());
    }

    [LongFact]
    public async Task Suppress_MakesItsBlockIndependent_AlsoInGrains_AndNothingAfterIt()
    {
        var (counter, account) = (Registers.Counter($"{_stock.Name}/attempts"), cluster.Client.Grains.GetGrain<IAccountGrain>(_stock.Name));

        await AbortAsync(async () =>
        {
            using (ClusterTransaction.Suppress())
            {
                await counter.AddAsync(1, Token);
                await cluster.Client.Grains.GetGrain<IClerkGrain>(_stock.Name).WriteAsync();
                await RunAsync(_ => account.AddAsync(5));
            }

            await _stock.WriteAsync(2, cancellationToken: Token);
        });

        Assert.Equal((1, 5), (await ReadAsync(), await cluster.Client.Transactions.RunAsync(_ => account.BalanceAsync(), Patient, Token)));
        await Eventually.TrueAsync(async () => await counter.ReadAsync(Token) == 1, "the counter has the attempt");
    }

    [LongFact]
    public async Task LocksAndTheEndOfALease_InATransactionThatAborts_TakeEffect()
    {
        var lease = Registers.CreateLease(TimeSpan.FromMinutes(1));
        await lease.WriteAsync(_stock.Name, 1, Token);

        await AbortAsync(async () =>
        {
            await using var held = await cluster.Client.Locks.AcquireAsync(_stock.Name, cancellationToken: Token);
            await lease.DisposeAsync();
        });

        Assert.Equal(0, await ReadAsync());
    }

    [LongFact]
    public async Task Activation_ThatATransactionCausesOnItsOwnSilo_IsNoPartOfIt()
    {
        var local = cluster.Silos[0].Services.GetRequiredService<ClusterClient>();

        await Assert.ThrowsAsync<DivideByZeroException>(() => local.Transactions.RunAsync(
            _ => local.Grains.GetGrain<IOpeningGrain>(_stock.Name).FailAsync(), Patient, Token));

        Assert.Equal(3, await ReadAsync());
    }

    [LongFact]
    public async Task NestedRun_ThatWritesAndThrows_CannotCommit()
    {
        var refusal = await Assert.ThrowsAsync<TransactionAbortedException>(
            () => RunAsync(_ => AbortAsync(() => _stock.WriteAsync(1, cancellationToken: Token).AsTask())));

        Assert.Equal((TransactionAbortCause.CallFailed, 0), (refusal.Cause, await ReadAsync()));
    }

    [LongFact]
    public async Task Write_AfterItsTransactionHasTimedOut_ChangesNothing()
    {
        var (release, late) = (new TaskCompletionSource(), new TaskCompletionSource<Exception?>());
        await Assert.ThrowsAsync<TransactionAbortedException>(() => cluster.Client.Transactions.RunAsync(
            async _ =>
            {
                await release.Task;
                late.SetResult(await Record.ExceptionAsync(() => _stock.WriteAsync(1, cancellationToken: Token).AsTask()));
            },
            new TransactionOptions { Timeout = TimeSpan.FromMilliseconds(100) },
            Token));

        release.SetResult();

        Assert.IsType<InvalidOperationException>(await late.Task);
        Assert.Equal(0, await ReadAsync());
    }

    private Task RunAsync(Func<ClusterTransaction, Task> code) => cluster.Client.Transactions.RunAsync(code, Patient, Token);

    private async Task AbortAsync(Func<Task> code) => await Assert.ThrowsAsync<DivideByZeroException>(() => RunAsync(async _ =>
    {
        await code();
        throw new DivideByZeroException();
    }));

    private async Task<int> ReadAsync() => (await _stock.ReadAsync(cancellationToken: Token)).Value;
}

public interface IOpeningGrain : IGrainWithStringKey
{
    Task FailAsync();
}

[PreferLocalPlacement]
internal sealed class OpeningGrain(ClusterClient cluster) : Grain, IOpeningGrain
{
    public override async Task OnActivateAsync(CancellationToken cancellationToken) =>
        await cluster.Registers.Get<int>(this.GetPrimaryKeyString()).WriteAsync(3, cancellationToken: cancellationToken);

    public Task FailAsync() => throw new DivideByZeroException();
}

public interface IClerkGrain : IGrainWithStringKey
{
    Task WriteAsync();

    Task ReadAsync();

    Task InsertAsync();
}

internal sealed class ClerkGrain(ClusterClient cluster) : Grain, IClerkGrain
{
    private Register<int> Stock => cluster.Registers.Get<int>(this.GetPrimaryKeyString());

    public async Task WriteAsync() => await Stock.WriteAsync(1);

    public async Task ReadAsync() => await Stock.ReadAsync();

    public Task InsertAsync() => cluster.Sql.ExecuteAsync($"INSERT INTO orders VALUES (1)");
}
