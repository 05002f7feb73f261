// An order API. Orders and shipments are rows in PostgreSQL, wallets are grains, and each product's stock is a register. Every instance of
// this program is also a silo, and instances that use the same data folder form one cluster.
using Cluster;
using Cluster.Sagas;
using Microsoft.EntityFrameworkCore;
using Npgsql;
using Orders;

var builder = WebApplication.CreateBuilder(args);
builder.Logging.SetMinimumLevel(LogLevel.Warning).AddFilter("Microsoft.Hosting", LogLevel.Information);
await using var database = NpgsqlDataSource.Create(builder.Configuration.GetConnectionString("shop")
    ?? throw new InvalidOperationException("Name a PostgreSQL database: --ConnectionStrings:shop 'Host=localhost;Database=shop'"));
builder.Services.AddDbContextPool<ShopContext>(options => options.UseNpgsql(database));
builder.Services.AddPostgresTransactionRecovery(builder.Configuration, _ => database);
builder.UseOrleans(silo => silo.AddCluster().UseSqlite(builder.Configuration["data"] ?? ".shop").AddSaga<OrderSaga>());

var app = builder.Build();
app.MapPost("/products/{id}", ShopApi.AddProductAsync);
app.MapGet("/products/{id}/stock", ShopApi.GetStockAsync);
app.MapPost("/wallets/{customer}", ShopApi.DepositAsync);
app.MapGet("/wallets/{customer}", ShopApi.GetBalanceAsync);
app.MapPut("/orders/{id:guid}", ShopApi.PlaceOrderAsync);
app.MapGet("/orders/{id:guid}", ShopApi.GetOrderAsync);
await app.StartAsync();

// One instance at a time creates the tables. An application of your own would use migrations.
await using (await app.Services.GetRequiredService<ClusterClient>().Locks.AcquireAsync("schema"))
{
    await using var scope = app.Services.CreateAsyncScope();
    var db = scope.ServiceProvider.GetRequiredService<ShopContext>();
    await db.Database.EnsureCreatedAsync();
    await db.Database.ExecuteSqlRawAsync(StepBarrier.TableDefinition);
}

await app.WaitForShutdownAsync();
