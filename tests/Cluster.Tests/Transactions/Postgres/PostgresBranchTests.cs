using Cluster.Registers.Calling;
using Cluster.Registers.Protocol;
using Cluster.Tests.Registers;
using Cluster.Transactions.Postgres;
using Microsoft.Extensions.Logging.Abstractions;
using Microsoft.Extensions.Options;
using Npgsql;

namespace Cluster.Tests.Transactions.Postgres;

/// <summary>Tests each step of a transaction's database branch, and recovery when the branch is interrupted.</summary>
[Collection(SharedTransactions.Name)]
public sealed class PostgresBranchTests(RegisterCluster cluster) : IAsyncLifetime
{
    private static long _numbers;
    private PostgresServer? _server;
    private NpgsqlDataSource _source = null!;

    private static CancellationToken Token => TestContext.Current.CancellationToken;

    private RegisterDecisions Decisions => new(cluster.Client.Registers);

    public async ValueTask InitializeAsync()
    {
        _server = await PostgresServer.TryStartAsync("max_prepared_transactions=20");
        Assert.SkipWhen(_server is null, PostgresServer.WhyNot);
        _source = NpgsqlDataSource.Create(
            _server!.ConnectionString.Replace("Database=grains", "Database=postgres", StringComparison.Ordinal));
        await ExecuteAsync("CREATE TABLE account (id int PRIMARY KEY, balance int NOT NULL); INSERT INTO account VALUES (1, 100)");
    }

    public async ValueTask DisposeAsync()
    {
        if (_server is null)
            return;
        await _source.DisposeAsync();
        await _server.DisposeAsync();
    }

    [LongTheory]
    [InlineData(true, 90)]
    [InlineData(false, 100)]
    public async Task PreparedBranch_FinishedAsDecided_IsSeenSo(bool isCommitted, int expected)
    {
        await using var branch = await BeginAsync();
        await WithdrawAsync(branch);
        await branch.PrepareAsync(Token);
        Assert.Equal(100, await BalanceAsync());

        await branch.FinishAsync(isCommitted, Token);
        Assert.Equal(expected, await BalanceAsync());
        await branch.FinishAsync(isCommitted, Token);
        Assert.Empty(await PreparedAsync());
    }

    [LongFact]
    public async Task BranchThatIsAborted_BeforeItWasPrepared_LeavesNothing()
    {
        var branch = await BeginAsync();
        await WithdrawAsync(branch);
        await branch.FinishAsync(false, Token);

        Assert.Equal(100, await BalanceAsync());
        Assert.Throws<InvalidOperationException>(() => branch.Connection);
    }

    [LongFact]
    public async Task BranchThatOnlyReads_IsPrepared_AsAnyOther()
    {
        await using var branch = await BeginAsync();
        await using (var command = new NpgsqlCommand("SELECT balance FROM account WHERE id = 1", branch.Connection))
            Assert.Equal(100, await command.ExecuteScalarAsync(Token));

        await branch.PrepareAsync(Token);
        Assert.Single(await PreparedAsync());
        await branch.FinishAsync(true, Token);
        Assert.Empty(await PreparedAsync());
    }

    [LongFact]
    public async Task BranchThatWroteToAForeignTable_IsRefused_AndNothingIsWrittenThere()
    {
        await using (var available = _source.CreateCommand("SELECT count(*) FROM pg_available_extensions WHERE name = 'postgres_fdw'"))
            Assert.SkipWhen(await available.ExecuteScalarAsync(Token) is 0L, "PostgreSQL's extension postgres_fdw is not installed here.");
        var server = new NpgsqlConnectionStringBuilder(_server!.ConnectionString);
        await ExecuteAsync($"""
            CREATE EXTENSION postgres_fdw;
            CREATE SERVER elsewhere FOREIGN DATA WRAPPER postgres_fdw
                OPTIONS (host '{server.Host}', port '{server.Port}', dbname 'postgres');
            CREATE USER MAPPING FOR postgres SERVER elsewhere OPTIONS (user 'postgres');
            CREATE FOREIGN TABLE account_elsewhere (id int, balance int) SERVER elsewhere OPTIONS (table_name 'account')
            """);
        await using var branch = await BeginAsync();
        await using (var command = new NpgsqlCommand(
            "INSERT INTO account_elsewhere SELECT id, 1 FROM generate_series(2, 20) id", branch.Connection))
        {
            Assert.Equal(19, await command.ExecuteNonQueryAsync(Token));
        }

        await RefusedAsync(branch, "postgres_fdw");
        await using var count = _source.CreateCommand("SELECT count(*) FROM account");
        Assert.Equal(1L, await count.ExecuteScalarAsync(Token));
    }

    [LongFact]
    public async Task BranchThatNotifies_IsRefused_AndChangesNothing()
    {
        await using var branch = await BeginAsync();
        await WithdrawAsync(branch);
        await using (var command = new NpgsqlCommand("NOTIFY withdrawals", branch.Connection))
            await command.ExecuteNonQueryAsync(Token);

        await RefusedAsync(branch, "tx.Send");
        Assert.Equal(100, await BalanceAsync());
    }

    private static async Task RefusedAsync(PostgresBranch branch, string named)
    {
        var refused = await Assert.ThrowsAsync<PostgresException>(() => branch.PrepareAsync(Token));
        Assert.Equal(PostgresErrorCodes.FeatureNotSupported, refused.SqlState);
        Assert.Contains("Nothing was changed", refused.Message, StringComparison.Ordinal);
        Assert.Contains(named, refused.Message, StringComparison.Ordinal);
    }

    [LongFact]
    public async Task BranchWithAFailedCommand_CantBePrepared_AndIsNotTakenForCommitted()
    {
        await using var branch = await BeginAsync();
        await WithdrawAsync(branch);
        await using (var wrong = new NpgsqlCommand("INSERT INTO account VALUES (1, 5)", branch.Connection))
            await Assert.ThrowsAsync<PostgresException>(() => wrong.ExecuteNonQueryAsync(Token));

        var failure = await Assert.ThrowsAsync<PostgresException>(() => branch.PrepareAsync(Token));
        Assert.Equal(PostgresErrorCodes.InFailedSqlTransaction, failure.SqlState);
        Assert.Equal(100, await BalanceAsync());
    }

    [LongFact]
    public async Task BranchThatItsCodeHasCommitted_IsRefused_AndSaysWhy()
    {
        await using var branch = await BeginAsync();
        await using (var commit = new NpgsqlCommand("COMMIT", branch.Connection))
            await commit.ExecuteNonQueryAsync(Token);

        var failure = await Assert.ThrowsAsync<InvalidOperationException>(() => branch.PrepareAsync(Token));
        Assert.Contains("was ended by the code", failure.Message, StringComparison.Ordinal);
    }

    [LongTheory]
    [InlineData(true, 90)]
    [InlineData(false, 100)]
    [InlineData(null, 100)]
    public async Task ClientGoneAfterPrepare_RecoveryFinishesAsDecided_AndBreaksWhatIsNot(bool? isDecided, int expected)
    {
        var branch = await BeginAsync();
        await WithdrawAsync(branch);
        await branch.PrepareAsync(Token);
        if (isDecided is { } decided)
            Assert.Equal(decided, await Decisions.DecideAsync(_transaction, decided, Token));

        // Abandon the branch, as a killed client would.
        await RecoverAsync();
        Assert.Equal(expected, await BalanceAsync());
        Assert.Equal(isDecided ?? false, await Decisions.DecideAsync(_transaction, isCommitted: true, Token));
    }

    [LongFact]
    public async Task ServerKilledAfterPrepare_IsFinishedWhenItIsBack()
    {
        await using var branch = await BeginAsync();
        await WithdrawAsync(branch);
        await branch.PrepareAsync(Token);
        Assert.True(await Decisions.DecideAsync(_transaction, isCommitted: true, Token));
        await _server!.KillAsync();

        var finishing = branch.FinishAsync(true, Token);
        await _server.RestartAsync();
        await finishing;
        Assert.Equal(90, await BalanceAsync());
    }

    [LongFact]
    public async Task ServerKilledAfterPrepare_AndClientGone_RecoveryFinishesWhenItIsBack()
    {
        var branch = await BeginAsync();
        await WithdrawAsync(branch);
        await branch.PrepareAsync(Token);
        Assert.True(await Decisions.DecideAsync(_transaction, isCommitted: true, Token));
        await _server!.KillAsync();

        using var recovery = Recovery(TimeSpan.FromMilliseconds(10));
        await recovery.StartAsync(Token);
        await _server.RestartAsync();
        await Eventually.TrueAsync(async () => await BalanceAsync() == 90, "the transaction is committed");
        await recovery.StopAsync(Token);
    }

    [LongFact]
    public async Task Recovery_AsALoginThatIsNoSuperuser_FinishesThoseOfItsRoles_AndGoesOnAfterAnother()
    {
        await ExecuteAsync("CREATE ROLE tenant; CREATE ROLE stranger; CREATE ROLE app LOGIN IN ROLE tenant");
        var identity = await new ClusterIdentity(cluster.Client.Registers).GetAsync(Token);
        string[] roles = ["stranger", "tenant", "app"];
        var names = roles.ToDictionary(role => role, _ => new PreparedName(identity, NextTransaction(), 1));
        foreach (var (role, name) in names)
            await ExecuteAsync($"BEGIN; SET LOCAL ROLE {role}; PREPARE TRANSACTION '{name}'");
        await using var source = NpgsqlDataSource.Create($"{_source.ConnectionString};Username=app;No Reset On Close=true");

        using var recovery = Recovery(TimeSpan.Zero, source);
        await recovery.PollAsync(Token);
        await recovery.PollAsync(Token);

        Assert.Equal([names["stranger"].ToString()], await PreparedAsync());
        await using var user = source.CreateCommand("SELECT current_user::text");
        Assert.Equal("app", await user.ExecuteScalarAsync(Token));
    }

    [LongFact]
    public async Task PreparedTransactionOfAnotherCluster_IsLeftAlone()
    {
        var name = new PreparedName(Guid.NewGuid(), NextTransaction(), 1);
        await using var branch = await PostgresBranch.BeginAsync(
            _source.CreateConnection, name, PostgresIsolation.ReadCommitted, TimeProvider.System, Token);
        await WithdrawAsync(branch);
        await branch.PrepareAsync(Token);

        using var recovery = Recovery(TimeSpan.Zero);
        await recovery.PollAsync(Token);
        await recovery.PollAsync(Token);
        Assert.Equal([name.ToString()], await PreparedAsync());
        await branch.FinishAsync(false, Token);
    }

    [LongFact]
    public async Task ServerWithoutPreparedTransactions_IsRefused_WithTheSettingToChange()
    {
        await using var without = await PostgresServer.TryStartAsync("max_prepared_transactions=0");
        await using var source = NpgsqlDataSource.Create(
            without!.ConnectionString.Replace("Database=grains", "Database=postgres", StringComparison.Ordinal));

        var refused = await Assert.ThrowsAsync<ClusterException>(
            () => PostgresBranch.BeginAsync(
                source.CreateConnection, new PreparedName(Guid.NewGuid(), NextTransaction(), 1), PostgresIsolation.Serializable,
                TimeProvider.System, Token));
        Assert.Contains("max_prepared_transactions is 0", refused.Message, StringComparison.Ordinal);
    }

    [LongFact]
    public void PreparedName_AsText_IsReadBack()
    {
        var name = new PreparedName(Guid.NewGuid(), new RegisterPromise(long.MaxValue, -1, -1, int.MaxValue), int.MaxValue);

        Assert.Equal(name, PreparedName.TryParse(name.ToString()));
        Assert.Null(PreparedName.TryParse("another program's"));
    }

    private RegisterPromise _transaction = null!;

    private static RegisterPromise NextTransaction() => new(1, 77, Interlocked.Increment(ref _numbers), 1);

    private async Task<PostgresBranch> BeginAsync()
    {
        _transaction = NextTransaction();
        var identity = await new ClusterIdentity(cluster.Client.Registers).GetAsync(Token);
        Assert.Equal(identity, await new ClusterIdentity(cluster.Other.Registers).GetAsync(Token));
        return await PostgresBranch.BeginAsync(
            _source.CreateConnection, new(identity, _transaction, 1), PostgresIsolation.Serializable, TimeProvider.System, Token);
    }

    private PostgresTransactionRecovery Recovery(TimeSpan leaveFor, NpgsqlDataSource? source = null) => new(
        source ?? _source,
        cluster.Other.Registers,
        Options.Create(new PostgresRecoveryOptions { LookEvery = TimeSpan.FromMilliseconds(10), LeaveFor = leaveFor }),
        TimeProvider.System,
        NullLogger<PostgresTransactionRecovery>.Instance);

    private async Task RecoverAsync()
    {
        // Two concurrent recoveries must not interfere with each other.
        using var first = Recovery(TimeSpan.Zero);
        using var second = Recovery(TimeSpan.Zero);
        await Task.WhenAll(first.PollAsync(Token), second.PollAsync(Token));
        Assert.Single(await PreparedAsync());
        await Task.WhenAll(first.PollAsync(Token), second.PollAsync(Token));
        Assert.Empty(await PreparedAsync());
    }

    private static async Task WithdrawAsync(PostgresBranch branch)
    {
        await using var command = new NpgsqlCommand("UPDATE account SET balance = balance - 10 WHERE id = 1", branch.Connection);
        await command.ExecuteNonQueryAsync(Token);
    }

    private async Task<int> BalanceAsync()
    {
        try
        {
            await using var command = _source.CreateCommand("SELECT balance FROM account WHERE id = 1");
            return (int)(await command.ExecuteScalarAsync(Token))!;
        }
        catch (NpgsqlException) when (Token.IsCancellationRequested is false)
        {
            return -1;
        }
    }

    private async Task<List<string>> PreparedAsync()
    {
        var names = new List<string>();
        await using var command = _source.CreateCommand("SELECT gid FROM pg_prepared_xacts");
        await using var reader = await command.ExecuteReaderAsync(Token);
        while (await reader.ReadAsync(Token))
            names.Add(reader.GetString(0));
        return names;
    }

    private async Task ExecuteAsync(string sql)
    {
        await using var command = _source.CreateCommand(sql);
        await command.ExecuteNonQueryAsync(Token);
    }
}
