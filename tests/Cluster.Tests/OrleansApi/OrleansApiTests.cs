using Cluster.Tests.Transactions;
using Cluster.Transactions;
using Cluster.Transactions.Postgres;
using Microsoft.Extensions.DependencyInjection;
using Npgsql;
using Orleans.Configuration;
using Orleans.Transactions;

namespace Cluster.Tests.OrleansApi;

/// <summary>Orleans' attributes, states and client keep their meaning on Cluster's engine.</summary>
public sealed class OrleansApiTests(PurseCluster cluster) : IClassFixture<PurseCluster>
{
    private readonly IPurse _one = cluster.Cluster.Grains.GetGrain<IPurse>($"{Guid.NewGuid()}");
    private readonly IPurse _two = cluster.Cluster.Grains.GetGrain<IPurse>($"{Guid.NewGuid()}");

    private static CancellationToken Token => TestContext.Current.CancellationToken;

    [LongFact]
    public async Task Method_ThatCreatesATransaction_CommitsOrAbortsAllItsCalls()
    {
        await _one.PayAsync(_two, 30);
        var failure = await Assert.ThrowsAsync<OrleansTransactionAbortedException>(() => _one.PayAsync(_two, 71));

        Assert.Equal("Too few coins.", Assert.IsType<InvalidOperationException>(failure.InnerException).Message);
        await AssertCoinsAsync(70, 130);
    }

    [LongFact]
    public async Task Options_InATransactionThatAborts_JoinOrStayOutAsInOrleans()
    {
        await cluster.Transactions.RunTransaction(TransactionOption.Create, async () =>
        {
            await _one.JoinAndAddAsync(1);
            await _two.AddAloneAsync(10);
            await _one.AddThroughAsync(_two, 20);
            Assert.Equal((TransactionContext.CurrentTransactionId, null), (await _one.SupportedIdAsync(), await _one.SuppressedIdAsync()));
            await Assert.ThrowsAsync<NotSupportedException>(_one.ForbiddenAsync);
            return false;
        });

        await AssertCoinsAsync(100, 130);
        await Assert.ThrowsAsync<NotSupportedException>(() => _one.JoinAndAddAsync(1));
        await Assert.ThrowsAsync<OrleansReadOnlyViolatedException>(_one.AddAsReaderAsync);
    }

    [LongFact]
    public async Task Exception_ThatTheCodeCatches_StillAborts()
    {
        await Assert.ThrowsAsync<OrleansTransactionAbortedException>(() => RunAsync(async () =>
        {
            await _one.AddAsync(1);
            await Record.ExceptionAsync(() => _two.AddAsync(-1000));
        }));

        await AssertCoinsAsync(100, 100);
    }

    [LongFact]
    public async Task Transactions_ThatLockInOrder_AllCommit_AndRunOnce()
    {
        var runs = 0;

        await Task.WhenAll(Enumerable.Range(0, 100).Select(_ => Task.Run(() => RunAsync(async () =>
        {
            Interlocked.Increment(ref runs);
            await Task.Delay(Random.Shared.Next(20));
            await _one.AddAsync(-1);
            await _two.AddAsync(1);
        }))));

        Assert.Equal(100, runs);
        await AssertCoinsAsync(0, 200);
    }

    [LongFact]
    public async Task Deadlock_AbortsTheYounger_WithoutWaitingForATimeout()
    {
        TaskCompletionSource first = new(), second = new();
        var older = RunAsync(async () =>
        {
            await _one.AddAsync(-1);
            first.SetResult();
            await second.Task;
            await _two.AddAsync(1);
        });
        await first.Task;

        await Assert.ThrowsAsync<OrleansBrokenTransactionLockException>(() => RunAsync(async () =>
        {
            await _two.AddAsync(-50);
            second.SetResult();
            await _one.AddAsync(50);
        }));

        await older;
        await AssertCoinsAsync(99, 101);
    }

    [LongFact]
    public async Task Upgrade_BesideAnOlderReader_FailsAtOnce()
    {
        TaskCompletionSource hasRead = new(), mayWrite = new();
        var older = RunAsync(async () =>
        {
            await _one.ReadAsync();
            hasRead.SetResult();
            await mayWrite.Task;
            await _one.AddAsync(1);
        });
        await hasRead.Task;

        await Assert.ThrowsAsync<OrleansBrokenTransactionLockException>(
            () => RunAsync(async () => await _one.AddAsync(await _one.ReadAsync())));

        mayWrite.SetResult();
        await older;
        await AssertCoinsAsync(101, 100);
    }

    [LongFact]
    public async Task ExclusiveRead_KeepsOtherReadersOut()
    {
        Task<int> other = null!;

        await RunAsync(async () =>
        {
            await _one.ReadExclusivelyAsync();
            using (ExecutionContext.SuppressFlow())
                other = Task.Run(_one.ReadAsync);
            await Eventually.GivesAsync(() => cluster.Cluster.Transactions.StatisticsAsync(Token), now => now.Waiting > 0);
        });

        Assert.Equal(100, await other);
    }

    [LongFact]
    public async Task Holder_BeyondItsLockTimeout_LosesTheLockToAWaiter()
    {
        var hasty = await cluster.ConnectAsync(client => client.UseClusterTransactions()
            .Configure<TransactionalStateOptions>(options => options.LockTimeout = TimeSpan.FromSeconds(0.3)));
        var purse = hasty.GetRequiredService<IGrainFactory>().GetGrain<IPurse>(_one.GetPrimaryKeyString());

        await Assert.ThrowsAsync<OrleansBrokenTransactionLockException>(
            () => hasty.GetRequiredService<ITransactionClient>().RunTransaction(TransactionOption.Create, async () =>
            {
                await purse.AddAsync(1);
                await purse.AddAloneAsync(10);
            }));

        await AssertCoinsAsync(110, 100);
    }

    [LongFact]
    public async Task RunAsync_WithBothKindsOfGrainAndARegister_CommitsOrAbortsThemTogether()
    {
        var account = cluster.Cluster.Grains.GetGrain<IAccountGrain>($"{Guid.NewGuid()}");
        var register = cluster.Cluster.Registers.Get<int>($"{Guid.NewGuid()}");
        Task MoveAsync(int amount) => cluster.Cluster.Transactions.RunAsync(
            async transaction =>
            {
                transaction.Write(register, amount);
                await account.AddAsync(amount);
                await _one.AddThroughAsync(_two, 1);
                await cluster.Transactions.RunTransaction(TransactionOption.Join, () => _two.AddAsync(1));
                await _one.JoinAndAddAsync(-amount);
            },
            cancellationToken: Token);

        await MoveAsync(30);
        await Assert.ThrowsAsync<OrleansTransactionAbortedException>(() => MoveAsync(80));

        await AssertCoinsAsync(70, 102);
        Assert.Equal(30, (await register.ReadAsync(cancellationToken: Token)).Value);
        Assert.Equal((30L, 70), await cluster.Cluster.Transactions.ReadAsync(
            async _ => (await account.BalanceAsync(), await _one.ReadAsync()), cancellationToken: Token));
    }

    [LongFact]
    public async Task Postgres_InARunAsyncOrInsideOrleansTransaction_CommitsOrAbortsWithTheGrain()
    {
        await using var server = await PostgresServer.TryStartAsync("max_prepared_transactions=5");
        Assert.SkipWhen(server is null, PostgresServer.WhyNot);
        await using var source = NpgsqlDataSource.Create(
            new NpgsqlConnectionStringBuilder(server.ConnectionString) { Database = "postgres" });
        await using var create = source.CreateCommand("CREATE TABLE paid (n int)");
        await create.ExecuteNonQueryAsync(Token);
        Task PayAsync() => cluster.Cluster.Transactions.RunAsync(
            async transaction =>
            {
                await using var database = await transaction.EnlistAsync(source, cancellationToken: Token);
                await using var insert = database.CreateCommand("INSERT INTO paid VALUES (1)");
                await insert.ExecuteNonQueryAsync(Token);
                await _one.JoinAndAddAsync(-40);
            },
            new() { Timeout = TimeSpan.FromMinutes(1) },
            Token);

        await PayAsync();
        await RunAsync(PayAsync);
        await Assert.ThrowsAsync<OrleansTransactionAbortedException>(PayAsync);
        await Assert.ThrowsAsync<OrleansTransactionAbortedException>(() => RunAsync(PayAsync));

        await using var count = source.CreateCommand("SELECT count(*) FROM paid");
        Assert.Equal((2L, 20), ((long)(await count.ExecuteScalarAsync(Token))!, await _one.ReadAsync()));
    }

    [LongFact]
    public async Task RunAsync_InsideOrleansTransaction_JoinsIt()
    {
        var account = cluster.Cluster.Grains.GetGrain<IAccountGrain>($"{Guid.NewGuid()}");
        Task MoveAsync(int amount) => RunAsync(async () =>
        {
            await cluster.Cluster.Transactions.RunAsync(_ => account.AddAsync(amount), cancellationToken: Token);
            await _one.AddAsync(-amount);
        });

        await MoveAsync(30);
        await Assert.ThrowsAsync<OrleansTransactionAbortedException>(() => MoveAsync(80));

        Assert.Equal(30, await cluster.Cluster.Transactions.ReadAsync(_ => account.BalanceAsync(), cancellationToken: Token));
    }

    [LongFact]
    public async Task RunAsync_WhoseRunTransactionReturnsFalse_DoesNotCommit()
    {
        await Assert.ThrowsAsync<TransactionAbortedException>(() => cluster.Cluster.Transactions.RunAsync(
            async _ =>
            {
                await _one.AddAsync(1);
                await cluster.Transactions.RunTransaction(TransactionOption.CreateOrJoin, () => Task.FromResult(false));
            },
            cancellationToken: Token));

        await AssertCoinsAsync(100, 100);
    }

    [LongFact]
    public async Task LargeStateAndCommitter_AreRefusedWithTheReason()
    {
        var large = await Assert.ThrowsAsync<OrleansTransactionAbortedException>(() => _one.SetNoteAsync(70_000));
        var committer = await Record.ExceptionAsync(cluster.Cluster.Grains.GetGrain<IVault>("vault").OpenAsync);

        Assert.Contains("at most 65,536 bytes", large.InnerException!.Message, StringComparison.Ordinal);
        Assert.Contains("ITransactionCommitter<IDisposable>, which Cluster does not offer", $"{committer}", StringComparison.Ordinal);
    }

    [LongFact]
    public async Task Client_StillOnOrleansEngine_CanCallMethods_ButNotStartTransactions()
    {
        var old = await cluster.ConnectAsync(client => client.UseTransactions().Services.AddCluster(client.Configuration));
        var purse = old.GetRequiredService<IGrainFactory>().GetGrain<IPurse>(_one.GetPrimaryKeyString());

        await purse.AddAsync(5);
        var refusal = await Assert.ThrowsAsync<OrleansTransactionAbortedException>(
            () => old.GetRequiredService<ITransactionClient>().RunTransaction(TransactionOption.Create, () => purse.AddAsync(1)));

        Assert.Contains("Replace UseTransactions()", refusal.InnerException!.Message, StringComparison.Ordinal);
        await AssertCoinsAsync(105, 100);
    }

    private Task RunAsync(Func<Task> code) => cluster.Transactions.RunTransaction(TransactionOption.Create, code);

    private async Task AssertCoinsAsync(int one, int two) => Assert.Equal((one, two), (await _one.ReadAsync(), await _two.ReadAsync()));
}
