using Cluster.Registers;
using Cluster.Streams;
using Cluster.Transactions;

namespace Cluster.Silo.Streams.Outputs;

/// <summary>Writes an epoch's items to registers, and its number to a separate register, in one transaction.</summary>
internal sealed class RegisterSink<T>(RegisterOutput<T> registers, StreamOutput output, ClusterClient cluster)
    : IKeyedSink<KeyValuePair<string, T>>
{
    private static readonly TransactionOptions LongTimeout = new() { Timeout = TimeSpan.FromMinutes(1) };
    private readonly Register<long> _published = cluster.Registers.Get<long>($"streams/{output}/published");

    public async ValueTask<long> LastPublishedAsync(CancellationToken cancellationToken) =>
        (await _published.ReadAsync(cancellationToken: cancellationToken)).Value;

    public ValueTask PublishAsync(long epoch, IReadOnlyList<KeyValuePair<string, T>> items, CancellationToken cancellationToken) =>
        PublishAsync(epoch, items, [], cancellationToken);

    public async ValueTask PublishAsync(
        long epoch, IReadOnlyList<KeyValuePair<string, T>> items, IReadOnlyList<KeyValuePair<string, T>> removed,
        CancellationToken cancellationToken)
    {
        if (items.Count + removed.Count == 0)
            return;

        await cluster.Transactions.RunAsync(
            async transaction =>
            {
                if ((await transaction.ReadAsync(_published, cancellationToken)).Value >= epoch)
                    return;

                // A name that no register can have was never written.
                foreach (var key in removed.Select(item => item.Key).Except(items.Select(item => item.Key)))
                    _ = TryChange(key, transaction.Delete);

                // If a register gets several values, the last one wins.
                var refused = new Dictionary<int, string>();
                foreach (var (index, (key, value)) in items.Index())
                {
                    if (TryChange(key, register => transaction.Write(register, value)) is { } reason)
                        refused.Add(index, reason);
                }

                if (refused.Count > 0)
                    throw new BadResultsException(refused);

                transaction.Write(_published, epoch);
            },
            LongTimeout,
            cancellationToken);
    }

    public ValueTask DisposeAsync() => ValueTask.CompletedTask;

    /// <summary>Returns why registers cannot take the name or the value, or null.</summary>
    private string? TryChange(string key, Action<Register<T>> change)
    {
        try
        {
            change(cluster.Registers.Get<T>(registers.Prefix + key));
            return null;
        }
        catch (ArgumentException e)
        {
            return $"The result cannot be written to a register: {e.Message}";
        }
    }
}
