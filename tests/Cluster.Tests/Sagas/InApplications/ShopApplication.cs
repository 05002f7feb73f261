using Cluster.Sagas;
using Cluster.Testing;
using Cluster.Tests.Transactions;
using Cluster.Transactions;
using Microsoft.EntityFrameworkCore;
using Microsoft.Extensions.DependencyInjection;
using Npgsql;

namespace Cluster.Tests.Sagas;

/// <summary>A silo whose sagas and handlers take a context from dependency injection, and its PostgreSQL server.</summary>
public sealed class ShopApplication : IAsyncLifetime
{
    private PostgresServer? _server;
    private LocalCluster? _cluster;

    public ClusterClient Client => _cluster?.Client ?? throw Xunit.Sdk.SkipException.ForSkip(PostgresServer.WhyNot);

    public NpgsqlDataSource Source { get; private set; } = null!;

    public async ValueTask InitializeAsync()
    {
        _server = LongFactAttribute.WhySkipped is null ? await PostgresServer.TryStartAsync("max_prepared_transactions=20") : null;
        if (_server is null)
            return;

        Source = NpgsqlDataSource.Create(_server.ConnectionString.Replace("=grains", "=postgres", StringComparison.Ordinal));
        await using var db = new ShopContext(Options());
        await db.Database.EnsureCreatedAsync();
        await db.Database.ExecuteSqlRawAsync(StepBarrier.TableDefinition);
        _cluster = await LocalCluster.StartAsync(options => options.ConfigureSilo = silo => silo
            .AddSaga<SavingSaga>().AddSaga<ApplyingSaga>().AddOutboxHandler<Order, OrderHandler>()
            .Services.AddDbContextPool<ShopContext>(builder => builder.UseNpgsql(Source, npgsql => npgsql.EnableRetryOnFailure())));
    }

    public DbContextOptions<ShopContext> Options(bool retries = false) => new DbContextOptionsBuilder<ShopContext>()
        .UseNpgsql(Source, npgsql => _ = retries ? npgsql.EnableRetryOnFailure() : npgsql).Options;

    /// <summary>Reads the rows without EF Core, once PostgreSQL has received all decisions.</summary>
    public async Task<List<string>> RowsAsync(string prefix)
    {
        await using var prepared = Source.CreateCommand("SELECT count(*) FROM pg_prepared_xacts");
        await Eventually.TrueAsync(async () => await prepared.ExecuteScalarAsync() is 0L, "nothing is prepared");
        await using var command = Source.CreateCommand(
            """SELECT substr("Id", length($1) + 1) || '=' || "Count" FROM "Items" WHERE starts_with("Id", $1) ORDER BY 1""");
        command.Parameters.Add(new NpgsqlParameter { Value = prefix });
        await using var reader = await command.ExecuteReaderAsync();
        return [.. reader.Cast<System.Data.IDataRecord>().Select(row => row.GetString(0))];
    }

    public async ValueTask DisposeAsync()
    {
        if (_cluster is null)
            return;

        await _cluster.DisposeAsync();
        await Source.DisposeAsync();
        await _server!.DisposeAsync();
    }
}

public sealed class ShopContext(DbContextOptions<ShopContext> options) : DbContext(options)
{
    public DbSet<Item> Items => Set<Item>();
}

public sealed record Item(string Id)
{
    public int Count { get; set; } = 1;
}

[GenerateSerializer]
public sealed record Order([property: Id(0)] string Id, [property: Id(1)] string Mishap = "");

/// <summary>Adds a row without a barrier, and refuses between adding and saving.</summary>
public sealed class SavingSaga(ShopContext db) : Saga<Order>
{
    protected override void Define(SagaBuilder<Order> saga) => saga
        .Delay("pause", order => TimeSpan.FromMilliseconds(db.Items.Local.Count))
        .Step("add", async (step, token) =>
        {
            Assert.Same(db, step.Services.GetRequiredService<ShopContext>());
            db.Items.Add(new Item(step.State.Id));
            if (step.State.Mishap == "refuse")
                throw new SagaStepRefusedException("Not valid.");
            await db.SaveChangesAsync(token);
        });
}

/// <summary>Adds two rows through the barrier, and loses the response to its first attempt.</summary>
public sealed class ApplyingSaga(ShopContext db) : Saga<Order>
{
    protected override void Define(SagaBuilder<Order> saga) => saga
        .Step("add", AddAsync, (step, token) => step.ApplyAsync(db, () => Rows(step).ExecuteDeleteAsync(token), token), ScriptedSaga.Quick)
        .Step("pay", (step, token) => step.Cluster.Transactions.RunAsync(tx => PayAsync(step, tx, token), cancellationToken: token))
        .Step("end", (step, _) => step.State.Mishap == "end" ? throw new SagaStepRefusedException("No.") : Task.CompletedTask);

    private IQueryable<Item> Rows(SagaStep<Order> step) => db.Items.Where(item => item.Id.StartsWith(step.State.Id));

    private async Task AddAsync(SagaStep<Order> step, CancellationToken token)
    {
        await step.ApplyAsync(db, ChangeAsync, token);
        if (step.Attempt == 1)
            throw new IOException("The response was lost.");

        async Task ChangeAsync()
        {
            db.Items.AddRange(new Item($"{step.State.Id}a"), new Item($"{step.State.Id}b"));
            await db.SaveChangesAsync(token);
            if (step.State.Mishap == "add")
                throw new SagaStepRefusedException("No.");
        }
    }

    private async Task PayAsync(SagaStep<Order> step, ClusterTransaction tx, CancellationToken token)
    {
        await tx.EnlistAsync(db, cancellationToken: token);
        await step.ApplyAsync(db, () => step.Cluster.Grains.GetGrain<IAccountGrain>(step.State.Id).AddAsync(5), token);
        tx.Enlist(new RecordingParticipant("hesitant", () => tx.Attempt < 2 ? TransactionVote.No : TransactionVote.Yes));
    }
}

/// <summary>Adds a row, and leaves it unsaved if the order has a mishap.</summary>
public sealed class OrderHandler(ShopContext db) : IOutboxHandler<Order>
{
    public async Task HandleAsync(Order message, string key, CancellationToken cancellationToken)
    {
        if (await db.Items.FindAsync([message.Id], cancellationToken) is null)
            db.Items.Add(new Item(message.Id));
        if (message.Mishap.Length == 0)
            await db.SaveChangesAsync(cancellationToken);
        await Script.Of(message.Id).PlayAsync("handled", cancellationToken);
    }
}
