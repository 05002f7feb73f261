using Cluster;
using Cluster.Sagas;

namespace Trips;

/// <summary>Sets up and reads the inventory of seats, rooms and cars.</summary>
public static class Stock
{
    /// <summary>Stocks a destination with seats, rooms and cars. Later calls for the same destination have no effect.</summary>
    public static Task OpenAsync(
        ClusterClient cluster, string destination, int flights, int hotels, int cars, CancellationToken cancellationToken = default)
    {
        var isOpen = cluster.Registers.Get<bool>($"trips/{destination}/open");
        return cluster.Transactions.RunAsync(
            async transaction =>
            {
                if ((await transaction.ReadAsync(isOpen, cancellationToken)).Value)
                    return;

                transaction.Write(isOpen, true);
                foreach (var (what, count) in new[] { ("flight", flights), ("hotel", hotels), ("car", cars) })
                {
                    // Keep the guard records that earlier sagas left here. Without them, a delayed step could still take effect.
                    var register = cluster.Registers.Get<Guarded<int>>(TripSaga.StockOf(what, destination));
                    var shelf = (await transaction.ReadAsync(register, cancellationToken)).Value ?? new Guarded<int>();
                    if (shelf.Value == 0)
                    {
                        shelf.Value = count;
                        transaction.Write(register, shelf);
                    }
                }
            },
            cancellationToken: cancellationToken);
    }

    /// <summary>Returns the remaining stock of an item at a destination.</summary>
    public static async Task<int> LeftAsync(
        ClusterClient cluster, string what, string destination, CancellationToken cancellationToken = default) =>
            (await cluster.Registers.Get<Guarded<int>>(TripSaga.StockOf(what, destination)).ReadAsync(cancellationToken: cancellationToken))
                .Value?.Value
                ?? 0;
}
