using Orleans.Runtime;

namespace Cluster.OrleansTransactions;

internal sealed class OldStorageExtension(IGrainContext grain) : IOldStorageExtension
{
    /// <summary>Registers a state while its grain is being constructed.</summary>
    public static void Add(IGrainContext grain, string state, IStateMover mover)
    {
        var movers = grain.GetComponent<Movers>() ?? [];
        movers[state] = mover;
        grain.SetComponent(movers);
    }

    public Task<bool> HasCommittedAsync(string state, Guid transaction) =>
        grain.GetComponent<Movers>()?.GetValueOrDefault(state)?.HasCommittedAsync(transaction) ?? throw new InvalidOperationException(
            $"The old storage holds a prepared transaction whose outcome is with the state '{state}' of {grain.GrainId}, but that grain "
                + "has no such state. Give the grain its state back, or let Orleans' own engine finish the transaction.");

    public async Task<int> ExportAsync()
    {
        var movers = grain.GetComponent<Movers>() ?? [];
        var moved = await Task.WhenAll(movers.Values.Select(mover => mover.ExportAsync())).ConfigureAwait(true);
        return moved.Count(hadValue => hadValue);
    }

    private sealed class Movers : Dictionary<string, IStateMover>;
}
