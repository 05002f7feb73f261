using Cluster.Sagas;
using Cluster.Tests.Transactions;
using Cluster.Transactions;

namespace Cluster.Tests.Sagas;

/// <summary>A call in a transaction's code joins the transaction or throws, unless the guide lists it as independent.</summary>
[Collection(nameof(SharedSagas))]
public sealed class EscapingCallTests(SagaCluster cluster)
{
    private static readonly TransactionOptions Patient = new() { Timeout = TimeSpan.FromMinutes(1) };
    private readonly string _id = Guid.NewGuid().ToString("N");

    private static CancellationToken Token => TestContext.Current.CancellationToken;

    private IPayrollGrain Payroll => cluster.Client.Grains.GetGrain<IPayrollGrain>(_id);

    private IAccountGrain Account => cluster.Client.Grains.GetGrain<IAccountGrain>(_id);

    [Fact]
    public async Task StartAsync_InATransactionThatAborts_StartsNothing()
    {
        await Assert.ThrowsAsync<DivideByZeroException>(() => RunAsync(async _ =>
        {
            await StartAsync("scripted");
            throw new DivideByZeroException();
        }));

        await Assert.ThrowsAsync<SagaNotFoundException>(() => cluster.Sagas.Get(_id).GetStatusAsync(Token));
    }

    [Fact]
    public async Task StartAsync_InATransactionThatIsRetried_StartsTheSagaOfTheCommittedAttempt()
    {
        SagaHandle saga = null!;
        await RunAsync(async tx =>
        {
            saga = await cluster.Sagas.StartAsync("scripted", _id, new Play { Script = _id, Filler = $"{tx.Attempt}" }, Token);
            tx.Enlist(new RecordingParticipant("hesitant", () => tx.Attempt < 3 ? TransactionVote.No : TransactionVote.Yes));
        });

        Assert.True(saga.IsNew);
        Assert.Equal("3", (await saga.WaitAsync<Play>(Token)).Value.Filler);
        Assert.Equal(1, Script.Of(_id).Count("one"));
    }

    [Fact]
    public async Task CommittedStart_WhoseProcessDoesNotStartTheSaga_IsStartedByTheOutbox()
    {
        await RunAsync(tx =>
        {
            tx.Send(new CommittedStart(_id, new SagaStart("scripted", "request", null, $$"""{"script":"{{_id}}"}""")));
            return Task.CompletedTask;
        });

        await Eventually.TrueAsync(() => Script.Of(_id).Count("last") == 1, "the saga runs");
    }

    [Fact]
    public async Task StartAsync_OfAnUnknownKindInATransaction_AbortsIt()
    {
        await Assert.ThrowsAsync<ArgumentException>(() => RunAsync(async _ =>
        {
            await Account.AddAsync(1);
            await StartAsync("misspelt");
        }));

        Assert.Equal(0, await BalanceAsync());
    }

    [Fact]
    public async Task SagaCalls_ThatCannotJoin_NameTheRemedy()
    {
        var signal = await Assert.ThrowsAsync<InvalidOperationException>(
            () => RunAsync(_ => cluster.Sagas.Get(_id).SignalAsync("go", cancellationToken: Token)));
        var cancel = await Assert.ThrowsAsync<InvalidOperationException>(
            () => RunAsync(_ => cluster.Sagas.Get(_id).CancelAsync("no", cancellationToken: Token)));
        var inGrain = await Assert.ThrowsAsync<InvalidOperationException>(() => RunAsync(_ => Payroll.StartSagaAsync()));

        Assert.All([signal, cancel], refusal => Assert.Contains("tx.Send", refusal.Message, StringComparison.Ordinal));
        Assert.Contains("where the transaction was begun", inGrain.Message, StringComparison.Ordinal);
    }

    [Theory]
    [InlineData(false)]
    [InlineData(true)]
    public async Task AsyncEnumerable_ThatRunsTransactions_IsRefusedInATransaction_AndWorksOutside(bool isIndirect)
    {
        var refusal = await Assert.ThrowsAsync<InvalidOperationException>(
            () => RunAsync(async _ => await Payroll.PayEachAsync(isIndirect).ToListAsync(Token)));

        Assert.Contains("IAsyncEnumerable", refusal.Message, StringComparison.Ordinal);
        Assert.Equal(0, await BalanceAsync());
        await Payroll.PayEachAsync(isIndirect).ToListAsync(Token);
        Assert.Equal(3, await BalanceAsync());
    }

    [Fact]
    public async Task AsyncEnumerable_WithoutTransactionalWork_FeedsATransaction()
    {
        await RunAsync(async _ =>
        {
            await foreach (var amount in Payroll.ListAsync())
                await Account.AddAsync(amount);
        });

        Assert.Equal(6, await BalanceAsync());
    }

    [Fact]
    public async Task NestedRun_InCodeThatOutlivesItsTransaction_DoesNotCommitOnItsOwn()
    {
        var (release, late) = (new TaskCompletionSource(), new TaskCompletionSource<Exception?>());
        await Assert.ThrowsAsync<TransactionAbortedException>(() => cluster.Client.Transactions.RunAsync(
            async _ =>
            {
                await release.Task;
                late.SetResult(await Record.ExceptionAsync(() => RunAsync(_ => Account.AddAsync(1))));
            },
            new TransactionOptions { Timeout = TimeSpan.FromMilliseconds(100) },
            Token));

        release.SetResult();

        Assert.IsType<InvalidOperationException>(await late.Task);
        Assert.Equal(0, await BalanceAsync());
    }

    [Fact]
    public async Task Call_WithAnArgumentThatCannotBeSerialized_FailsAtTheFirstAttempt()
    {
        var attempts = 0;

        await Assert.ThrowsAsync<Orleans.Serialization.CodecNotFoundException>(() => RunAsync(tx =>
        {
            attempts = tx.Attempt;
            return Payroll.TakeAsync(new System.Text.StringBuilder());
        }));

        Assert.Equal(1, attempts);
    }

    [Fact]
    public void Guide_SaysOfEachPartOfTheClient_WhatItDoesInATransaction()
    {
        var guide = File.ReadAllText(Path.Combine(Repository.Root, "docs", "coordination", "transactions.md"));
        var section = guide.Split("\n## ").Single(part => part.StartsWith("What takes part", StringComparison.Ordinal));

        Assert.All(typeof(ClusterClient).GetProperties(), part => Assert.Contains($"`{part.Name}", section, StringComparison.Ordinal));
    }

    private Task RunAsync(Func<ClusterTransaction, Task> code) => cluster.Client.Transactions.RunAsync(code, Patient, Token);

    private Task<SagaHandle> StartAsync(string kind) => cluster.Sagas.StartAsync(kind, _id, new Play { Script = _id }, Token);

    private Task<long> BalanceAsync() => cluster.Client.Transactions.RunAsync(_ => Account.BalanceAsync(), Patient, Token);
}

public interface IPayrollGrain : IGrainWithStringKey
{
    IAsyncEnumerable<int> PayEachAsync(bool isIndirect);

    IAsyncEnumerable<int> ListAsync();

    Task PayAsync(string account);

    Task StartSagaAsync();

    Task TakeAsync(object anything);
}

internal sealed class PayrollGrain(ClusterClient cluster) : Grain, IPayrollGrain
{
    public async IAsyncEnumerable<int> PayEachAsync(bool isIndirect)
    {
        await foreach (var turn in ListAsync())
        {
            yield return turn;
            await (isIndirect ? GrainFactory.GetGrain<IPayrollGrain>("clerk") : this).PayAsync(this.GetPrimaryKeyString());
        }
    }

    public async IAsyncEnumerable<int> ListAsync()
    {
        for (var amount = 1; amount <= 3; amount++)
        {
            await Task.Yield();
            yield return amount;
        }
    }

    public Task PayAsync(string account) => cluster.Transactions.RunAsync(_ => GrainFactory.GetGrain<IAccountGrain>(account).AddAsync(1));

    public Task StartSagaAsync() => cluster.Sagas.StartAsync("scripted", this.GetPrimaryKeyString(), new Play());

    public Task TakeAsync(object anything) => Task.CompletedTask;
}
