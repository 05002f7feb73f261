namespace Cluster.Registers;

/// <summary>What a <see cref="PrefixEvent{T}"/> reports.</summary>
public enum PrefixEventKind
{
    /// <summary>The register holds this value: it existed when the watch began, or was created or changed since.</summary>
    Written,

    /// <summary>A register that was reported before is absent: it was deleted, has expired, or its lease has ended.</summary>
    Deleted,

    /// <summary>The events so far are a complete listing. Comes once after the first listing, and after each interruption.</summary>
    Listed,

    /// <summary>No majority of replicas answers, so changes may go unreported until the next <see cref="Listed"/>.</summary>
    Interrupted,
}

/// <summary>One event of <see cref="ClusterRegisters.WatchPrefixAsync"/>.</summary>
/// <typeparam name="T">The type of the registers' values.</typeparam>
/// <param name="Kind">What happened.</param>
/// <param name="Name">The register's whole name; empty for events that are about the watch itself.</param>
/// <param name="Value">The value that was written; else the default of <typeparamref name="T"/>.</param>
/// <param name="Version">The version of the value, or the one at which the register was found absent.</param>
public sealed record PrefixEvent<T>(PrefixEventKind Kind, string Name, T? Value, RegisterVersion Version)
{
    /// <summary>The id of the lease that the value ends with; null when it has none.</summary>
    public string? Lease { get; init; }
}
