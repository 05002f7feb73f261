using System.Data;
using System.Data.Common;
using Cluster.Tests.Transactions;
using Cluster.Transactions;
using Microsoft.EntityFrameworkCore;
using Microsoft.EntityFrameworkCore.Diagnostics;
using Npgsql;

namespace Cluster.Tests.Sagas;

/// <summary>An enlisted context of a login that is no superuser, under conflicts, lost connections, interceptors and roles.</summary>
public sealed class EnlistedContextTests(ShopApplication shop) : IClassFixture<ShopApplication>, IAsyncLifetime
{
    private readonly string _id = Guid.NewGuid().ToString("N");
    private readonly ClusterClient _cluster = shop.Client;

    private static CancellationToken Token => TestContext.Current.CancellationToken;

    private IAccountGrain Account => _cluster.Grains.GetGrain<IAccountGrain>(_id);

    private string Tenant => $"tenant_{_id}";

    private string Login => new NpgsqlConnectionStringBuilder(shop.Source.ConnectionString) { Username = $"app_{_id}" }.ToString();

    public async ValueTask InitializeAsync() => await ExecuteAsync($"""
        CREATE ROLE {Tenant};
        CREATE ROLE app_{_id} LOGIN IN ROLE {Tenant};
        GRANT ALL ON "Items" TO {Tenant};
        CREATE SCHEMA {Tenant} AUTHORIZATION {Tenant};
        CREATE TABLE {Tenant}."Items" (LIKE "Items");
        GRANT ALL ON {Tenant}."Items" TO {Tenant};
        INSERT INTO "Items" VALUES ('{_id}n', 100)
        """);

    /// <summary>A test that fails must not leave the next ones waiting for its prepared transaction.</summary>
    public async ValueTask DisposeAsync()
    {
        await using var left = shop.Source.CreateCommand($"SELECT gid FROM pg_prepared_xacts WHERE owner = '{Tenant}'");
        if (await left.ExecuteScalarAsync(Token) is string name)
            await ExecuteAsync($"ROLLBACK PREPARED '{name}'");
    }

    [LongTheory]
    [InlineData(false)]
    [InlineData(true)]
    public async Task SerializationFailure_ThatTheCodeCatches_IsRetried(bool throwsAnother)
    {
        await using var db = Context(Login);

        await RunAsync(async tx =>
        {
            await tx.EnlistAsync(db, cancellationToken: Token);
            db.Items.Add(new Item($"{_id}request"));
            await db.SaveChangesAsync(Token);
            if (tx.Attempt == 1)
                await ExecuteAsync($"""UPDATE "Items" SET "Count" = 200 WHERE "Id" = '{_id}n'""");
            if (await Record.ExceptionAsync(() => WithdrawAsync(db)) is not null && throwsAnother)
                throw new InvalidOperationException("The order failed.");
        });

        Assert.Equal(["n=170", "request=1"], await shop.RowsAsync(_id));
    }

    [LongFact]
    public async Task TwoWithdrawals_ThatEachCheckTheTotal_AreSerializedByDefault()
    {
        await ExecuteAsync($"""INSERT INTO "Items" VALUES ('{_id}m', 0)""");
        TaskCompletionSource[] haveRead = [new(), new()];

        await Task.WhenAll(haveRead.Select((hasRead, index) => RunAsync(async tx =>
        {
            await using var db = Context(Login);
            await tx.EnlistAsync(db, cancellationToken: Token);
            var items = await db.Items.Where(item => item.Id.StartsWith(_id)).OrderBy(item => item.Id).ToListAsync(Token);
            hasRead.TrySetResult();
            await Task.WhenAll(haveRead.Select(other => other.Task));
            if (items.Sum(item => item.Count) >= 60)
                items[index].Count -= 60;
            await db.SaveChangesAsync(Token);
        })));

        Assert.Contains(string.Join(' ', await shop.RowsAsync(_id)), (string[])["m=-60 n=100", "m=0 n=40"]);
    }

    [LongFact]
    public async Task DuplicateKey_ThatTheCodeCatches_CommitsTheRest()
    {
        await using var db = Context(Login);

        await RunAsync(async tx =>
        {
            await tx.EnlistAsync(db, cancellationToken: Token);
            db.Items.Add(new Item($"{_id}n"));
            await Assert.ThrowsAsync<DbUpdateException>(() => db.SaveChangesAsync(Token));
            db.ChangeTracker.Clear();
            await WithdrawAsync(db);
        });

        Assert.Equal(["n=70"], await shop.RowsAsync(_id));
    }

    [LongTheory]
    [InlineData(false)]
    [InlineData(true)]
    public async Task BrokenConnection_ThatTheCodeUsesAgain_SavesNothing_AndIsRetried(bool hasKeepalive)
    {
        await using var db = Context(hasKeepalive ? $"{Login};Keepalive=1" : Login);

        await RunAsync(async tx =>
        {
            await tx.EnlistAsync(db, cancellationToken: Token);
            await Account.AddAsync(30);
            if (tx.Attempt == 1)
            {
                var connection = (NpgsqlConnection)db.Database.GetDbConnection();
                await ExecuteAsync($"SELECT pg_terminate_backend({connection.ProcessID}, 60000)");
                if (!hasKeepalive)
                    await Assert.ThrowsAnyAsync<Exception>(() => db.Items.CountAsync(Token));
                await Eventually.TrueAsync(() => connection.State == ConnectionState.Closed, "the driver notices the loss");
            }

            await WithdrawAsync(db);
        });

        Assert.Equal(["n=70"], await shop.RowsAsync(_id));
        Assert.Equal(30, await _cluster.Transactions.RunAsync(_ => Account.BalanceAsync(), cancellationToken: Token));
    }

    [LongFact]
    public async Task Interceptor_ThatSetsTheTenant_AppliesInTheTransaction_AndAfterIt()
    {
        await using var db = Context(Login, new TenantInterceptor($"SET ROLE {Tenant}; SET search_path = {Tenant}"));

        await RunAsync(async tx =>
        {
            await tx.EnlistAsync(db, cancellationToken: Token);
            db.Items.Add(new Item($"{_id}order"));
            await db.SaveChangesAsync(Token);
        });

        Assert.Equal([$"{_id}order"], await db.Items.Select(item => item.Id).ToListAsync(Token));
        Assert.Equal(ConnectionState.Closed, db.Database.GetDbConnection().State);
        Assert.Equal(["n=100"], await shop.RowsAsync(_id));
    }

    [LongestFact]
    public async Task Interceptor_ThatChoosesTheDatabase_CommitsThere()
    {
        await using var db = Context($"{Login};Database=template1", new TenantInterceptor("SELECT 1", Login));

        await RunAsync(async tx =>
        {
            await tx.EnlistAsync(db, cancellationToken: Token);
            await WithdrawAsync(db);
        });

        Assert.Equal(["n=70"], await shop.RowsAsync(_id));
    }

    [LongFact]
    public async Task LocalRole_RunsTheDeferredTriggers_AndLeavesNothingPrepared()
    {
        await ExecuteAsync($"""
            CREATE FUNCTION {Tenant}.audit() RETURNS trigger LANGUAGE plpgsql
                AS 'BEGIN INSERT INTO public."Items" VALUES (NEW."Id" || current_user, 1); RETURN NULL; END';
            CREATE CONSTRAINT TRIGGER audit AFTER INSERT ON {Tenant}."Items" INITIALLY DEFERRED
                FOR EACH ROW EXECUTE FUNCTION {Tenant}.audit()
            """);
        await using var source = NpgsqlDataSource.Create(Login);

        await RunAsync(async tx =>
        {
            await using var database = await tx.EnlistAsync(source, cancellationToken: Token);
            await using var command = database.CreateCommand(
                $"""SET LOCAL ROLE {Tenant}; INSERT INTO {Tenant}."Items" VALUES ('{_id}', 1)""");
            await command.ExecuteNonQueryAsync(Token);
        });

        await using var prepared = shop.Source.CreateCommand($"SELECT count(*) FROM pg_prepared_xacts WHERE owner = '{Tenant}'");
        Assert.Equal(0L, await prepared.ExecuteScalarAsync(Token));
        Assert.Equal(["n=100", $"{Tenant}=1"], await shop.RowsAsync(_id));
    }

    [LongTheory]
    [InlineData("SELECT pg_sleep(600)")]
    [InlineData("SELECT 1")]
    public async Task Cancellation_WhileTheCodeRunsCommands_FreesTheRow_AndTheConnection(string sql)
    {
        await using var source = NpgsqlDataSource.Create($"{Login};Maximum Pool Size=2;Command Timeout=0");
        await using var sessions =
            shop.Source.CreateCommand($"SELECT count(*) FROM pg_stat_activity WHERE usename = 'app_{_id}' AND state <> 'idle'");

        // More rounds than the pool has connections, so a leak would exhaust it.
        for (var round = 0; round < 5; round++)
        {
            using var cancel = new CancellationTokenSource();
            TaskCompletionSource hasRow = new(TaskCreationOptions.RunContinuationsAsynchronously), hasEnded = new();
            var running = _cluster.Transactions.RunAsync(
                async tx =>
                {
                    await using var database = await tx.EnlistAsync(source, cancellationToken: Token);
                    await using var command = database.CreateCommand($"""UPDATE "Items" SET "Count" = 0 WHERE "Id" = '{_id}n'""");
                    await command.ExecuteNonQueryAsync(Token);
                    command.CommandText = sql;
                    hasRow.SetResult();
                    while (await Record.ExceptionAsync(() => command.ExecuteNonQueryAsync(Token)) is null)
                        Token.ThrowIfCancellationRequested();
                    hasEnded.SetResult();
                },
                new() { Timeout = TimeSpan.FromMinutes(5) },
                cancel.Token);
            await await Task.WhenAny(hasRow.Task, running);

            await cancel.CancelAsync();

            await Assert.ThrowsAnyAsync<OperationCanceledException>(() => running);
            await Eventually.TrueAsync(() => hasEnded.Task.IsCompleted, "the code's command fails");
            await Eventually.TrueAsync(async () => await sessions.ExecuteScalarAsync(Token) is 0L, "no session is in a transaction");
        }

        Assert.Equal(["n=100"], await shop.RowsAsync(_id));
    }

    private static ShopContext Context(string connection, params IInterceptor[] interceptors) =>
        new(new DbContextOptionsBuilder<ShopContext>().UseNpgsql(connection).AddInterceptors(interceptors).Options);

    private Task RunAsync(Func<ClusterTransaction, Task> code) =>
        _cluster.Transactions.RunAsync(code, new() { Timeout = TimeSpan.FromMinutes(1) }, Token);

    private async Task WithdrawAsync(ShopContext db)
    {
        (await db.Items.SingleAsync(item => item.Id == _id + "n", Token)).Count -= 30;
        await db.SaveChangesAsync(Token);
    }

    private async Task ExecuteAsync(string sql)
    {
        await using var command = shop.Source.CreateCommand(sql);
        await command.ExecuteNonQueryAsync(Token);
    }

    private sealed class TenantInterceptor(string sql, string? connectionString = null) : DbConnectionInterceptor
    {
        public override ValueTask<InterceptionResult> ConnectionOpeningAsync(
            DbConnection connection, ConnectionEventData eventData, InterceptionResult result,
            CancellationToken cancellationToken = default)
        {
            if (connectionString is not null)
                connection.ConnectionString = connectionString;
            return ValueTask.FromResult(result);
        }

        public override async Task ConnectionOpenedAsync(
            DbConnection connection, ConnectionEndEventData eventData, CancellationToken cancellationToken = default)
        {
            await using var command = new NpgsqlCommand(sql, (NpgsqlConnection)connection);
            await command.ExecuteNonQueryAsync(cancellationToken);
        }
    }
}
