using Cluster.Registers;
using Cluster.Tests.Registers;
using Cluster.Transactions;

namespace Cluster.Tests.Transactions;

/// <summary>If a call writes and then throws, its writes never commit, even if the transaction's code continues.</summary>
[Collection(SharedTransactions.Name)]
public sealed class FailedCallTests(RegisterCluster cluster)
{
    private static readonly TransactionOptions Patient = new() { Timeout = TimeSpan.FromMinutes(1) };

    private static CancellationToken Token => TestContext.Current.CancellationToken;

    private ClusterTransactions Transactions => cluster.Client.Transactions;

    [Fact]
    public async Task Call_RefusedAfterItWrote_CaughtByTheCode_CannotCommit()
    {
        await RunAsync(_ => Account("failed/a").AddAsync(10));
        var failure = await AbortedAsync(async _ =>
        {
            await Assert.ThrowsAsync<InvalidOperationException>(() => Account("failed/a").AddAsync(-50));
            await Account("failed/b").AddAsync(50);
        });

        Assert.Equal((10, 0), (await BalanceAsync("failed/a"), await BalanceAsync("failed/b")));
        Assert.Contains("IAccountGrain.AddAsync of ", failure.Message, StringComparison.Ordinal);
        Assert.Contains("failed/a", failure.Message, StringComparison.Ordinal);
        Assert.Contains("The account would stand at -40.", failure.Message, StringComparison.Ordinal);
        Assert.Contains("Check before you write", failure.Message, StringComparison.Ordinal);
        Assert.Equal("The account would stand at -40.", Assert.IsType<InvalidOperationException>(failure.InnerException).Message);
    }

    [Fact]
    public async Task Call_RefusedAfterItWrote_CaughtByAnotherGrain_CannotCommit()
    {
        await RunAsync(_ => Account("caught/a").AddAsync(100));
        var failure = await AbortedAsync(_ => Account("caught/a").AddToOtherOrHereAsync("caught/b", -40));

        Assert.Equal((100, 0), (await BalanceAsync("caught/a"), await BalanceAsync("caught/b")));
        Assert.Contains("caught/b", failure.Message, StringComparison.Ordinal);
    }

    [Fact]
    public async Task NestedRunAsync_ThrowsAfterItWrote_CannotCommit()
    {
        var failure = await AbortedAsync(async _ =>
        {
            await Account("nested run/a").AddAsync(1);
            await GiveUpAsync(_ => Account("nested run/b").AddAsync(5));
        });

        Assert.Equal((0, 0), (await BalanceAsync("nested run/a"), await BalanceAsync("nested run/b")));
        Assert.Contains("RunAsync", failure.Message, StringComparison.Ordinal);
        Assert.Contains("given up", failure.Message, StringComparison.Ordinal);
    }

    [Fact]
    public async Task NestedRunAsync_InAGrain_ThrowsAfterItWrote_CannotCommit()
    {
        await AbortedAsync(_ => cluster.Client.Grains.GetGrain<ITransferGrain>(7).AddAndGiveUpAsync("nested grain", 5));

        Assert.Equal(0, await BalanceAsync("nested grain"));
    }

    [Fact]
    public async Task NestedRunAsync_ThrowsAfterItWroteARegister_CannotCommit_WhicheverTransactionObjectItUsed()
    {
        await AbortedAsync(_ => GiveUpAsync(inner =>
        {
            inner.Write(Register("failed/inner"), 1);
            return Task.CompletedTask;
        }));
        await AbortedAsync(outer => GiveUpAsync(_ =>
        {
            outer.Write(Register("failed/outer"), 1);
            return Task.CompletedTask;
        }));

        Assert.False((await Register("failed/inner").ReadAsync(cancellationToken: Token)).Exists);
        Assert.False((await Register("failed/outer").ReadAsync(cancellationToken: Token)).Exists);
    }

    [Fact]
    public async Task NestedRunAsync_ThrowsWhileAParticipantIsEnlisted_CannotCommit()
    {
        var participant = new RecordingParticipant("unseen", () => TransactionVote.Yes);
        await AbortedAsync(async outer =>
        {
            outer.Enlist(participant);

            // The coordinator cannot observe a user-defined participant, so it assumes that the participant has written.
            await GiveUpAsync(_ => Task.CompletedTask);
        });

        await Eventually.TrueAsync(() => participant.Calls.Contains("abort"), "the participant receives the decision");
        Assert.Equal(["abort"], participant.Calls);
    }

    [Fact]
    public async Task NestedRunAsync_ItsCallWritesAfterItHasThrown_CannotCommit()
    {
        await AbortedAsync(async _ =>
        {
            var late = Task.CompletedTask;
            await GiveUpAsync(_ =>
            {
                late = Account("late write").AddAsync(5);
                return Task.CompletedTask;
            });
            await late;
        });

        Assert.Equal(0, await BalanceAsync("late write"));
    }

    [Fact]
    public async Task Call_RefusedWhenTheOthersHavePromised_CannotCommit()
    {
        var (goOn, late) = (new TaskCompletionSource(), Task.CompletedTask);
        var participant = new RecordingParticipant("asked early", () => TransactionVote.Yes)
        {
            BeforeItVotes = async () =>
            {
                goOn.TrySetResult();
                await Assert.ThrowsAsync<InvalidOperationException>(() => late);
            },
        };
        await AbortedAsync(tx =>
        {
            // This task is not awaited, and makes its call only after the transaction's code has returned.
            late = AddLaterAsync();
            tx.Enlist(participant);
            return Task.CompletedTask;
        });

        await Eventually.TrueAsync(() => participant.Calls.Contains("abort"), "the participant receives the decision");
        Assert.Equal(["prepare", "abort"], participant.Calls);
        Assert.Equal(0, await BalanceAsync("refused late"));

        async Task AddLaterAsync()
        {
            await goOn.Task;
            await Account("refused late").AddAsync(-5);
        }
    }

    [Fact]
    public async Task Call_RefusedBesideOneThatSucceeds_CannotCommit()
    {
        await AbortedAsync(async _ =>
        {
            var calls = Task.WhenAll(Account("beside/a").AddAsync(-1), Account("beside/b").AddAsync(1));
            await Assert.ThrowsAsync<InvalidOperationException>(() => calls);
        });

        Assert.Equal((0, 0), (await BalanceAsync("beside/a"), await BalanceAsync("beside/b")));
    }

    [Fact]
    public async Task Call_ThatThrowsBeforeItWrites_LeavesNoTrace_AndTheRestCommits()
    {
        await RunAsync(async _ =>
        {
            await Assert.ThrowsAsync<InvalidOperationException>(() => Account("poor").RequireAsync(50));
            await GiveUpAsync(_ => Account("poor").BalanceAsync());
            await Account("rich").AddAsync(50);
        });

        Assert.Equal((0, 50), (await BalanceAsync("poor"), await BalanceAsync("rich")));
    }

    /// <summary>Runs code in a nested <c>RunAsync</c> that throws, and catches the exception.</summary>
    private async Task GiveUpAsync(Func<ClusterTransaction, Task> code)
    {
        var given = await Assert.ThrowsAsync<InvalidOperationException>(() => RunAsync(async inner =>
        {
            await code(inner);
            throw new InvalidOperationException("given up");
        }));
        Assert.Equal("given up", given.Message);
    }

    private Task<TransactionAbortedException> AbortedAsync(Func<ClusterTransaction, Task> code) =>
        Assert.ThrowsAsync<TransactionAbortedException>(() => RunAsync(code));

    private Task RunAsync(Func<ClusterTransaction, Task> code) => Transactions.RunAsync(code, Patient, Token);

    private IAccountGrain Account(string name) => cluster.Client.Grains.GetGrain<IAccountGrain>(name);

    private Register<int> Register(string name) => cluster.Client.Registers.Get<int>(name);

    private Task<long> BalanceAsync(string name) => Transactions.ReadAsync(_ => Account(name).BalanceAsync(), Patient, Token);
}
