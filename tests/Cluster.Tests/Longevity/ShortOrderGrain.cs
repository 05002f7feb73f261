using Cluster.Transactions;
using Orleans.Concurrency;

namespace Cluster.Tests.Longevity;

public interface IShortOrderGrain : IGrainWithStringKey
{
    Task PlaceAsync(string item);

    Task<IReadOnlyList<string>> ReadAsync();

    Task CloseAsync();
}

/// <summary>A grain for each order, which clears its state when the order is closed.</summary>
[Reentrant]
internal sealed class ShortOrderGrain([TransactionalState("items")] ITransactionalState<List<string>> items) : Grain, IShortOrderGrain
{
    public Task PlaceAsync(string item) => items.UpdateAsync(list => list.Add(item));

    public async Task<IReadOnlyList<string>> ReadAsync() => await items.ReadAsync();

    public Task CloseAsync() => items.ClearAsync();
}
