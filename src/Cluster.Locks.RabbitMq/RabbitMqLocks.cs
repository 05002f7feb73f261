using Cluster.Locks.Local;
using Medallion.Threading;
using Microsoft.Extensions.Logging;
using Microsoft.Extensions.Logging.Abstractions;
using Microsoft.Extensions.Options;

namespace Cluster.Locks.RabbitMq;

/// <summary>
/// Provides locks backed by a RabbitMQ broker. Each lock is a queue that contains its latest fencing token. The broker delivers the token
/// to one client at a time. That client stores a higher token and then holds the lock. When the holder's connection closes, the broker
/// serves the next client.
/// </summary>
/// <remarks>
/// <para>
/// <b>The tokens of a name increase</b> under any failure, as long as the broker keeps the messages it has confirmed. See
/// docs/coordination/lock-providers.md for the queue types that do.
/// </para>
/// <para>
/// <b><see cref="IFencedLockHandle.IsHeld"/> is true for at most one holder</b> as long as clocks drift by less than 1%, the broker stays
/// up, its nodes stay connected, and no connection is closed from the broker's side. Otherwise, the next client can acquire the lock up to
/// one lease before the previous holder learns that it lost it. The fencing token distinguishes the two.
/// </para>
/// <para>
/// <b>Processes are served first come, first served</b>, in the order in which they reached the broker. Callers within one process take
/// turns.
/// </para>
/// </remarks>
public sealed class RabbitMqLocks : IFencedLockProvider, IAsyncDisposable
{
    private readonly LocalTurns _turns = new();
    private volatile bool _isDisposed;

    /// <summary>Creates a provider. It connects to the broker when the first lock is requested.</summary>
    /// <param name="broker">
    /// The broker's address, in the form <c>amqp://user:password@host:5672/virtual-host</c>. The scheme may also be <c>amqps</c>.
    /// </param>
    /// <param name="options">The options, or null for the defaults.</param>
    /// <param name="time">The time provider, or null for the system clock.</param>
    /// <param name="logger">Receives a warning when a lock is lost.</param>
    /// <exception cref="OptionsValidationException">An option is out of range.</exception>
    public RabbitMqLocks(Uri broker, RabbitMqLocksOptions? options = null, TimeProvider? time = null, ILogger<RabbitMqLocks>? logger = null)
    {
        ArgumentNullException.ThrowIfNull(broker);
        Options = options ?? new RabbitMqLocksOptions();
        if (new AnnotationValidator<RabbitMqLocksOptions>().Validate(null, Options) is { Failed: true } wrong)
            throw new OptionsValidationException(nameof(RabbitMqLocksOptions), typeof(RabbitMqLocksOptions), wrong.Failures);
        BrokerName = broker.GetComponents(UriComponents.SchemeAndServer | UriComponents.Path, UriFormat.Unescaped);
        Time = LeaseClock.For(time ?? TimeProvider.System);
        Logger = logger ?? NullLogger<RabbitMqLocks>.Instance;
        Broker = new Broker(broker, Options.Lease);
        Queues = new LockQueues(Options.WantsQuorumQueues, Logger);
    }

    internal RabbitMqLocksOptions Options { get; }

    internal TimeProvider Time { get; }

    internal ILogger Logger { get; }

    internal Broker Broker { get; }

    internal LockQueues Queues { get; }

    /// <summary>The broker's address without the password.</summary>
    internal string BrokerName { get; }

    internal bool IsDisposed => _isDisposed;

    /// <inheritdoc/>
    public IFencedLock CreateLock(string name) => new RabbitMqLock(this, name, _turns);

    IDistributedLock IDistributedLockProvider.CreateLock(string name) => CreateLock(name);

    /// <summary>Closes the connections. Locks that are still held are lost.</summary>
    public async ValueTask DisposeAsync()
    {
        _isDisposed = true;
        await Broker.DisposeAsync().ConfigureAwait(false);
    }
}
