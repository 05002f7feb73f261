using Cluster.Sagas;
using Cluster.Testing;
using Microsoft.EntityFrameworkCore;
using Microsoft.Extensions.DependencyInjection;
using Npgsql;

namespace Cluster.Tests.Sagas;

public sealed class DatabaseRestartTests
{
    private static readonly TimeSpan Outage = TimeSpan.FromSeconds(10);

    private static CancellationToken Token => TestContext.Current.CancellationToken;

    [LongestFact]
    public async Task Orders_WithTheDefaultOptions_NeedAttentionWhilePostgresRestarts_AndThenComplete()
    {
        await using var server = await PostgresServer.TryStartAsync() ?? throw Xunit.Sdk.SkipException.ForSkip(PostgresServer.WhyNot);
        await using var owner = new ShopContext(new DbContextOptionsBuilder<ShopContext>().UseNpgsql(server.ConnectionString).Options);
        await owner.Database.EnsureCreatedAsync(Token);
        await owner.Database.ExecuteSqlRawAsync(StepBarrier.TableDefinition, Token);
        await owner.Database.ExecuteSqlRawAsync("CREATE ROLE app LOGIN; GRANT ALL ON ALL TABLES IN SCHEMA public TO app", Token);
        var login = new NpgsqlConnectionStringBuilder(server.ConnectionString) { Username = "app" }.ToString();
        await using var cluster = await LocalCluster.StartAsync(
            options => options.ConfigureSilo = silo => silo.AddSaga<CheckoutSaga>().Services
                .AddDbContext<ShopContext>(builder => builder.UseNpgsql(login, npgsql => npgsql.EnableRetryOnFailure())),
            Token);
        string[] ids = ["a", "b", "c", "d"];
        var orders = await Task.WhenAll(ids.Select(id => cluster.Client.Sagas.StartAsync(nameof(CheckoutSaga), id, new Order(id), Token)));

        await server.StopAsync();
        try
        {
            await Task.WhenAll(orders.Select(order => order.SignalAsync("confirmed", cancellationToken: Token)));
            foreach (var order in orders)
                await Eventually.GivesAsync(() => order.GetStatusAsync(Token), status => status.NeedsAttention);
            await Task.Delay(Outage, Token);
        }
        finally
        {
            await server.RestartAsync();
        }

        var ends = await Task.WhenAll(orders.Select(order => order.WaitAsync(Token)));
        Assert.All(ends, end => Assert.Equal((SagaState.Completed, false), (end.State, end.NeedsAttention)));
        NpgsqlConnection.ClearAllPools();
        Assert.Equal(ids, await owner.Items.Select(item => item.Id).OrderBy(id => id).ToArrayAsync(Token));
    }
}

public sealed class CheckoutSaga(ShopContext db) : Saga<Order>
{
    protected override void Define(SagaBuilder<Order> saga) => saga
        .WaitForSignal("confirmed", TimeSpan.FromHours(1))
        .Step("validate", (step, token) => step.ApplyAsync(db, () => db.AddAsync(new Item(step.State.Id), token).AsTask(), token));
}
