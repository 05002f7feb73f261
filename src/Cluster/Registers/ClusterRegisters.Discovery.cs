using System.Runtime.CompilerServices;
using Cluster.Registers.Protocol;
using Cluster.Registers.Watching;

namespace Cluster.Registers;

/// <content>Leases and prefix watches.</content>
public sealed partial class ClusterRegisters
{
    private static readonly TimeSpan DefaultLease = TimeSpan.FromSeconds(10);

    private readonly PrefixListings _durableListings = new();
    private readonly PrefixListings _replicatedListings = new();

    /// <summary>
    /// Watches the registers whose names start with a prefix, using strong reads. Lists the existing registers, reports
    /// <see cref="PrefixEventKind.Listed"/>, and then reports each creation, change, deletion and expiry.
    /// </summary>
    /// <remarks>
    /// The latest value of each register always arrives, even if silos fail. Changes to one register arrive in order, and rapid changes may
    /// be merged into one event. There is no order across registers. Writes at weaker levels are not reported.
    /// </remarks>
    /// <param name="prefix">The name prefix, compared ordinally. An empty prefix matches all registers.</param>
    /// <param name="durability">The durability of the registers to watch.</param>
    /// <param name="cancellationToken">Ends the watch.</param>
    /// <exception cref="ArgumentException">The prefix is longer than a name can be, or is reserved by the platform.</exception>
    /// <exception cref="QuorumUnreachableException">No majority replied for the first listing.</exception>
    /// <exception cref="RegisterTypeException">A register under the prefix cannot be read as <typeparamref name="T"/>.</exception>
    /// <example><code>
    /// await foreach (var change in cluster.Registers.WatchPrefixAsync&lt;string&gt;("services/billing/"))
    ///     Console.WriteLine($"{change.Kind} {change.Name} {change.Value}");
    /// </code></example>
    public IAsyncEnumerable<PrefixEvent<T>> WatchPrefixAsync<T>(
        string prefix, RegisterDurability durability = RegisterDurability.Durable, CancellationToken cancellationToken = default)
    {
        ArgumentNullException.ThrowIfNull(prefix);
        if (prefix.Length > MaxNameLength)
        {
            throw new ArgumentException(
                $"A prefix may have at most {MaxNameLength} characters; this one has {prefix.Length}.", nameof(prefix));
        }
        ReservedNames.Refuse(prefix);
        Checked(durability);
        return EventsAsync(cancellationToken);

        // Each enumeration is a watch of its own.
        async IAsyncEnumerable<PrefixEvent<T>> EventsAsync([EnumeratorCancellation] CancellationToken token)
        {
            var listings = durability == RegisterDurability.Durable ? _durableListings : _replicatedListings;
            var watch = new PrefixWatch<T>(this, listings, _time, prefix, durability);
            await foreach (var change in watch.RunAsync(token).ConfigureAwait(false))
                yield return change;
        }
    }

    /// <summary>
    /// Creates a lease whose registers are removed when it is disposed or its process dies. Does not contact the cluster.
    /// </summary>
    /// <param name="duration">How long a register lasts after its last renewal. The range is 1 s to 1 hour; the default is 10 s.</param>
    /// <exception cref="ArgumentException">The duration is out of range.</exception>
    public RegisterLease CreateLease(TimeSpan? duration = null) => new(CreateManualLease(duration), _time);

    /// <summary>Creates a lease that the caller must renew. Does not contact the cluster.</summary>
    /// <inheritdoc cref="CreateLease"/>
    public ManualLease CreateManualLease(TimeSpan? duration = null) => new(this, duration ?? DefaultLease);

    /// <summary>Gets a lease by its ID, regardless of which process created it. Does not contact the cluster.</summary>
    /// <exception cref="ArgumentException">The string is not a lease ID.</exception>
    public ManualLease GetManualLease(string id) => new(this, id);

    /// <summary>How long an operation may take.</summary>
    internal TimeSpan Timeout => _client.Value.Timeout;

    internal IRegisterInspector InspectorOn(int way) => _grains.GetGrain<IRegisterInspector>(way);
}
