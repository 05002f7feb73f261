using Cluster.Registers;
using Cluster.Registers.Protocol;
using Cluster.Silo.Sagas.Hosting;
using Cluster.Transactions.Registers;
using Microsoft.Extensions.Logging;
using Orleans.Placement;

namespace Cluster.Silo.Transactions.Outbox;

/// <summary>Delivers the messages of one outbox. The key is the outbox's name without its prefix.</summary>
[Alias("Cluster.Silo.Transactions.IOutboxGrain")]
internal interface IOutboxGrain : IGrainWithStringKey
{
    /// <summary>Starts new deliveries, and removes the messages that were accepted. Waits for handlers only briefly.</summary>
    [Alias("Advance"), ResponseTimeout("00:00:10")]
    Task<OutboxProgress> AdvanceAsync();
}

internal enum OutboxProgress
{
    Empty,

    /// <summary>Another call has work to do at once.</summary>
    Advanced,

    /// <summary>All remaining messages are with their handlers, or wait for a retry.</summary>
    Waiting,
}

/// <summary>
/// All silos deliver through this grain, so a slow handler does not run twice. The quorum read of the outbox waits for the decision of any
/// transaction that is about to write it, so it returns only committed messages. A message is removed after its handlers succeed, so a
/// crash in between, or a second activation, causes redelivery.
/// </summary>
[GrainType("outbox"), PreferLocalPlacement, Immovable]
internal sealed class OutboxGrain(SagaServices services, ILogger<OutboxDelivery> logger) : Grain, IOutboxGrain, IDisposable
{
    /// <summary>How long a call runs handlers in turn. A slower one continues beside the later messages.</summary>
    private static readonly TimeSpan Turn = TimeSpan.FromSeconds(1);

    private static readonly TimeSpan MaxRetryDelay = TimeSpan.FromSeconds(30);

    private readonly CancellationTokenSource _stopping = new();
    private readonly Dictionary<string, Task> _deliveries = new(StringComparer.Ordinal);

    public override Task OnDeactivateAsync(DeactivationReason reason, CancellationToken cancellationToken) => _stopping.CancelAsync();

    /// <summary>Cancels the token source but does not dispose it, because deliveries may still use its token.</summary>
    public void Dispose() => _stopping.Cancel();

    public async Task<OutboxProgress> AdvanceAsync()
    {
        var name = DecisionRegisters.OutboxPrefix + this.GetPrimaryKeyString();
        var register = new Register<OutgoingMessage[]>(services.Registers, name, RegisterDurability.Durable);
        var found = await register.ReadAsync(cancellationToken: _stopping.Token);
        var messages = (found.Value ?? []).DistinctBy(IdOf).ToDictionary(IdOf, StringComparer.Ordinal);
        foreach (var (id, _) in _deliveries.Where(delivery => delivery.Value.IsCompleted && !messages.ContainsKey(delivery.Key)))
            _deliveries.Remove(id);
        if (messages.Count == 0)
            return OutboxProgress.Empty;

        var began = services.Time.GetTimestamp();
        var fresh = messages.Where(message => !_deliveries.ContainsKey(message.Key)).ToList();
        foreach (var (id, message) in fresh)
        {
            if (Turn - services.Time.GetElapsedTime(began) is not { Ticks: > 0 } left)
                break;
            await (_deliveries[id] = Task.Run(() => DeliverAsync(message))).WaitAsync(left, services.Time)
                .ConfigureAwait(ConfigureAwaitOptions.ContinueOnCapturedContext | ConfigureAwaitOptions.SuppressThrowing);
        }

        var taken = messages.Keys.Where(id => _deliveries.GetValueOrDefault(id) is { IsCompletedSuccessfully: true }).ToHashSet();
        while (taken.Count > 0 && found.Exists)
        {
            OutgoingMessage[] rest = [.. (found.Value ?? []).Where(message => !taken.Contains(IdOf(message)))];
            var set = await register.CompareAndSetAsync(found.Version, rest, cancellationToken: _stopping.Token);
            if (set.Succeeded)
                break;
            found = set.Current;
        }

        foreach (var id in taken)
            _deliveries.Remove(id);
        return taken.Count + fresh.Count > 0 ? OutboxProgress.Advanced : OutboxProgress.Waiting;
    }

    /// <summary>Two transactions may give different messages the same key.</summary>
    private static string IdOf(OutgoingMessage message) => $"{message.Key} {Convert.ToBase64String(message.Content)}";

    private async Task DeliverAsync(OutgoingMessage message)
    {
        using var delivery = new MessageDelivery(message.Content, message.Key, services);
        var retry = Retry.Always(services.Time, failure => logger.NotTaken(failure, message.Key, failure.Message));
        await (retry with { MaxDelay = MaxRetryDelay }).RunAsync(() => delivery.AttemptAsync(_stopping.Token), _stopping.Token);
    }
}
