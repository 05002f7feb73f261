using Cluster.Cli.Connection;
using Cluster.Membership;

namespace Cluster.Cli.Resources;

/// <summary>Lists the silos and their problems over one lazily opened connection. Returns failures instead of throwing.</summary>
internal sealed class SiloReader(CommandContext context) : IAsyncDisposable
{
    private ClusterConnection? _connection;

    public async Task<(IReadOnlyList<SiloInfo>? Silos, string? Error)> ReadAsync(TimeSpan timeout, CancellationToken cancellationToken)
    {
        using var deadline = CancellationTokenSource.CreateLinkedTokenSource(cancellationToken);
        try
        {
            // Connecting has its own time limit, whose error says whether Redis is the reason.
            _connection ??= await context.ConnectWithoutWarningsAsync(cancellationToken);
            deadline.CancelAfter(timeout);
            return (await _connection.Client.Silos.ListAsync(includeDead: false, deadline.Token), null);
        }
        catch (OperationCanceledException) when (!cancellationToken.IsCancellationRequested)
        {
            return (null, $"no silo answered within {timeout.TotalSeconds:0} s.");
        }
        catch (Exception e) when (e is ClusterException or CommandFailedException)
        {
            return (null, e.Message);
        }
    }

    /// <summary>Finds the streams, copies and schedules that need attention. Call it after a read that listed the silos.</summary>
    public async Task<(Attention[] Found, string? Error)> FindAttentionAsync(TimeSpan timeout, CancellationToken cancellationToken)
    {
        var client = _connection!.Client;
        var parts = await Task.WhenAll(
            FindAsync("streams", client.Streams.ListAsync, Attention.Of), FindAsync("schedules", client.Schedules.ListAsync, Attention.Of));
        var errors = parts.Select(part => part.Error).OfType<string>().ToList();
        return ([.. parts.SelectMany(part => part.Found)], errors.Count == 0 ? null : string.Join(' ', errors));

        async Task<(IEnumerable<Attention> Found, string? Error)> FindAsync<T>(
            string subject, Func<CancellationToken, Task<IReadOnlyList<T>>> list, Func<T, IEnumerable<Attention>> find)
        {
            try
            {
                return ((await list(cancellationToken).WaitAsync(timeout, cancellationToken)).SelectMany(find), null);
            }
            catch (Exception e) when (e is ClusterException or TimeoutException or OrleansException)
            {
                return ([], $"Cannot check the {subject}: {e.Message}");
            }
        }
    }

    public ValueTask DisposeAsync() => _connection?.DisposeAsync() ?? ValueTask.CompletedTask;
}
