namespace Cluster.Streams;

/// <summary>A source that emits an event when a register changes.</summary>
/// <param name="Names">The names of the registers to watch.</param>
public sealed record RegisterChanges<T>(IReadOnlyList<string> Names) : StreamSource<ChangedRegister<T>>;

/// <summary>A change to a register. Changes in quick succession may be coalesced into the last one.</summary>
/// <param name="Name">The register's name.</param>
/// <param name="Value">The new value.</param>
/// <param name="Exists">False if the register was deleted or has never been written.</param>
public sealed record ChangedRegister<T>(string Name, T? Value, bool Exists);
