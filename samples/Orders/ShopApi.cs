using Cluster;
using Cluster.Sagas;
using Cluster.Transactions;
using Cluster.Transactions.Postgres;
using Microsoft.EntityFrameworkCore;

namespace Orders;

internal sealed record NewProduct(long Price, int Stock);

internal sealed record NewOrder(string Customer, string Product, int Quantity);

internal static class ShopApi
{
    /// <summary>Takes the money, stores the order and starts its saga, all or nothing. A client can safely repeat the request.</summary>
    public static async Task<IResult> PlaceOrderAsync(Guid id, NewOrder request, ShopContext db, ClusterClient cluster)
    {
        if (request is not { Customer.Length: > 0, Quantity: > 0 })
            return Results.BadRequest("An order needs a customer and a positive quantity.");

        // A customer's requests take turns on all instances, so a double click finds the order of the first click.
        await using var turn = await cluster.Locks.AcquireAsync($"customers/{request.Customer}");
        return await cluster.Transactions.RunAsync(async tx =>
        {
            tx.RequireLock(turn);
            await tx.EnlistAsync(db, PostgresIsolation.ReadCommitted);
            if (await db.Orders.FindAsync(id) is { } placed)
                return Results.Accepted($"/orders/{id}", placed);

            if (await db.Products.FindAsync(request.Product) is not { } product)
                return Results.NotFound($"There is no product '{request.Product}'.");

            var order = new Order(id, request.Customer, product.Id, request.Quantity, checked(product.Price * request.Quantity));
            if (!await cluster.Grains.GetGrain<IWalletGrain>(order.Customer).TryWithdrawAsync(order.Total))
                return Results.Conflict("The wallet does not have enough money.");

            db.Orders.Add(order);
            await db.SaveChangesAsync();
            await cluster.Sagas.StartAsync(nameof(OrderSaga), $"{id}", new OrderState(id, order.Product, order.Quantity));
            return Results.Accepted($"/orders/{id}", order);
        });
    }

    public static async Task<IResult> GetOrderAsync(Guid id, ShopContext db) =>
        await db.Orders.FindAsync(id) is { } order ? Results.Ok(order) : Results.NotFound();

    public static Task<IResult> AddProductAsync(string id, NewProduct request, ShopContext db, ClusterClient cluster) =>
        cluster.Transactions.RunAsync(async tx =>
        {
            if (request is not { Price: >= 0, Stock: >= 0 })
                return Results.BadRequest("Price and stock must not be negative.");

            await tx.EnlistAsync(db);
            if (await db.Products.AnyAsync(product => product.Id == id))
                return Results.Conflict($"The product '{id}' exists.");

            db.Products.Add(new Product(id, request.Price));
            await db.SaveChangesAsync();
            tx.Write(OrderSaga.StockOf(cluster, id), new Guarded<int> { Value = request.Stock });
            return Results.Created();
        });

    public static async Task<int> GetStockAsync(string id, ClusterClient cluster) =>
        (await OrderSaga.StockOf(cluster, id).ReadAsync()).Value?.Value ?? 0;

    public static Task DepositAsync(string customer, uint amount, ClusterClient cluster) =>
        cluster.Transactions.RunAsync(_ => cluster.Grains.GetGrain<IWalletGrain>(customer).DepositAsync(amount));

    public static Task<long> GetBalanceAsync(string customer, ClusterClient cluster) =>
        cluster.Transactions.ReadAsync(_ => cluster.Grains.GetGrain<IWalletGrain>(customer).GetBalanceAsync());
}
