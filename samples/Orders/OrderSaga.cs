using Cluster;
using Cluster.Registers;
using Cluster.Sagas;
using Cluster.Transactions;
using Cluster.Transactions.Postgres;
using Microsoft.EntityFrameworkCore;

namespace Orders;

[GenerateSerializer]
public sealed record OrderState([property: Id(0)] Guid Id, [property: Id(1)] string Product, [property: Id(2)] int Quantity);

/// <summary>Ships a paid order, or refunds it if the product is sold out. Each attempt of a step gets its own context.</summary>
public sealed class OrderSaga(ShopContext db, ClusterClient cluster) : Saga<OrderState>
{
    public static Register<Guarded<int>> StockOf(ClusterClient cluster, string product) =>
        cluster.Registers.Get<Guarded<int>>($"stock/{product}");

    // The transaction that starts the saga has taken the money, so the first step has only a compensation.
    protected override void Define(SagaBuilder<OrderState> saga) => saga
        .Step("payment", (_, _) => Task.CompletedTask, RefundAsync)
        .Step("stock", ReserveAsync, ReleaseAsync)
        .Pivot("shipment", ShipAsync);

    private Task ReserveAsync(SagaStep<OrderState> step, CancellationToken token) => step.ApplyAsync(
        StockOf(cluster, step.State.Product),
        left => left >= step.State.Quantity ? left - step.State.Quantity : throw new SagaStepRefusedException("Sold out."),
        token);

    private Task ReleaseAsync(SagaStep<OrderState> step, CancellationToken token) =>
        step.ApplyAsync(StockOf(cluster, step.State.Product), left => left + step.State.Quantity, token);

    private Task ShipAsync(SagaStep<OrderState> step, CancellationToken token) => step.ApplyAsync(
        db,
        async () =>
        {
            var order = await db.Orders.SingleAsync(order => order.Id == step.State.Id, token);
            order.Status = "shipped";
            db.Shipments.Add(new Shipment(0, order.Id));
        },
        token);

    // The row and the wallet change together. The row's lock and status make a repeated refund harmless.
    private Task RefundAsync(SagaStep<OrderState> step, CancellationToken token) => cluster.Transactions.RunAsync(
        async tx =>
        {
            await tx.EnlistAsync(db, PostgresIsolation.ReadCommitted, token);
            var order = await db.Orders.FromSql($"""SELECT * FROM "Orders" WHERE "Id" = {step.State.Id} FOR UPDATE""").SingleAsync(token);
            if (order.Status == "refunded")
                return;

            order.Status = "refunded";
            await db.SaveChangesAsync(token);
            await cluster.Grains.GetGrain<IWalletGrain>(order.Customer).DepositAsync(order.Total);
        },
        cancellationToken: token);
}
