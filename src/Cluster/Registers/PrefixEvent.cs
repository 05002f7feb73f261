namespace Cluster.Registers;

/// <summary>Specifies what a <see cref="PrefixEvent{T}"/> reports.</summary>
public enum PrefixEventKind
{
    /// <summary>The register holds this value. It existed when the watch began, or has since been created or changed.</summary>
    Written,

    /// <summary>A previously reported register is absent: it was deleted, it expired, or its lease ended.</summary>
    Deleted,

    /// <summary>
    /// The events so far form a complete listing. Reported once after the first listing, and again after each interruption.
    /// </summary>
    Listed,

    /// <summary>No majority of the replicas is reachable, so changes may go unreported until the next <see cref="Listed"/>.</summary>
    Interrupted,
}

/// <summary>An event from <see cref="ClusterRegisters.WatchPrefixAsync"/>.</summary>
/// <typeparam name="T">The type of the registers' values.</typeparam>
/// <param name="Kind">The kind of event.</param>
/// <param name="Name">The full name of the register. Empty for events about the watch itself.</param>
/// <param name="Value">The value that was written. For other events, the default of <typeparamref name="T"/>.</param>
/// <param name="Version">The version of the value, or the version at which the register was found absent.</param>
public sealed record PrefixEvent<T>(PrefixEventKind Kind, string Name, T? Value, RegisterVersion Version)
{
    /// <summary>Gets the ID of the lease that holds the value, or null if there is none.</summary>
    public string? Lease { get; init; }
}
