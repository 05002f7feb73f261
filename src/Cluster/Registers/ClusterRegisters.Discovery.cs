using System.Runtime.CompilerServices;
using Cluster.Registers.Protocol;
using Cluster.Registers.Watching;

namespace Cluster.Registers;

/// <content>Registers that end with their owner, and watches of many registers.</content>
public sealed partial class ClusterRegisters
{
    private static readonly TimeSpan DefaultLease = TimeSpan.FromSeconds(10);

    /// <summary>
    /// Lists the registers whose names begin with a prefix, reports <see cref="PrefixEventKind.Listed"/>, and then reports each
    /// creation, change, deletion and expiry, by strong reads.
    /// </summary>
    /// <remarks>
    /// The last value of each register always arrives, whichever silos die. Changes of one register arrive in order, and quick ones may
    /// arrive as one. Different registers have no order. Weaker writes are not seen.
    /// </remarks>
    /// <param name="prefix">How the names begin, compared ordinally; empty for all registers.</param>
    /// <param name="durability">Which registers are meant.</param>
    /// <param name="cancellationToken">Ends the stream.</param>
    /// <exception cref="ArgumentException">The prefix is longer than a name can be, or is one of the platform's own.</exception>
    /// <exception cref="QuorumUnreachableException">No majority answered for the first listing.</exception>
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
            throw new ArgumentException($"A prefix has at most {MaxNameLength} characters; this one has {prefix.Length}.", nameof(prefix));
        ReservedNames.Refuse(prefix);
        Checked(durability);
        return EventsAsync(cancellationToken);

        // Each enumeration is a watch of its own.
        async IAsyncEnumerable<PrefixEvent<T>> EventsAsync([EnumeratorCancellation] CancellationToken token)
        {
            await foreach (var change in new PrefixWatch<T>(this, _time, prefix, durability).RunAsync(token).ConfigureAwait(false))
                yield return change;
        }
    }

    /// <summary>Creates a lease, whose registers end when it is disposed or its process dies. Nothing is sent.</summary>
    /// <param name="duration">How long its registers outlast the last renewal: 1 s to 1 hour, 10 s by default.</param>
    /// <exception cref="ArgumentException">The duration is out of its range.</exception>
    public RegisterLease CreateLease(TimeSpan? duration = null) => new(CreateManualLease(duration), _time);

    /// <summary>Creates a lease that the caller renews. Nothing is sent.</summary>
    /// <inheritdoc cref="CreateLease"/>
    public ManualLease CreateManualLease(TimeSpan? duration = null) => new(this, duration ?? DefaultLease);

    /// <summary>The lease with an id, which any process may have created. Nothing is sent.</summary>
    /// <exception cref="ArgumentException">The text is not the id of a lease.</exception>
    public ManualLease GetManualLease(string id) => new(this, id);

    /// <summary>How long an operation may take.</summary>
    internal TimeSpan Timeout => _client.Value.Timeout;

    internal IRegisterInspector InspectorOn(int way) => _grains.GetGrain<IRegisterInspector>(way);
}
