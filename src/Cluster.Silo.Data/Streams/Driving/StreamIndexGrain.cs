using System.Text.Json;
using Cluster.Silo.Storage;
using Cluster.Streams;
using Orleans.Storage;

namespace Cluster.Silo.Streams.Driving;

/// <inheritdoc cref="IStreamIndexGrain"/>
[GrainType("streamindex")]
internal sealed class StreamIndexGrain([PersistentState("streams", "Default")] IPersistentState<StoredDocument> storage)
    : Grain, IStreamIndexGrain
{
    private IReadOnlyList<string> Names => storage.State.Json is { } json ? JsonSerializer.Deserialize<string[]>(json)! : [];

    public Task AddAsync(string name, CancellationToken cancellationToken) =>
        ChangeAsync(names => names.Contains(name) ? null : [.. names, name], cancellationToken);

    public Task RemoveAsync(string name, CancellationToken cancellationToken) =>
        ChangeAsync(names => names.Contains(name) ? [.. names.Where(other => other != name)] : null, cancellationToken);

    public Task<IReadOnlyList<string>> ListAsync(CancellationToken cancellationToken) => Task.FromResult(Names);

    /// <summary>Applies a change. After a conflict with another activation, reloads the list and retries.</summary>
    private async Task ChangeAsync(Func<IReadOnlyList<string>, string[]?> change, CancellationToken cancellationToken)
    {
        while (change(Names) is { } names)
        {
            try
            {
                storage.State.Json = JsonSerializer.Serialize(names);
                await storage.WriteStateAsync(cancellationToken);
                return;
            }
            catch (InconsistentStateException)
            {
                await storage.ReadStateAsync(cancellationToken);
            }
            catch
            {
                // Reload, so that the list does not show a change that was not stored.
                await storage.ReadStateAsync(cancellationToken);
                throw;
            }
        }
    }
}
