namespace Cluster.Registers;

/// <summary>The result of a compare-and-set or a compare-and-delete.</summary>
/// <typeparam name="T">The type of the register's value.</typeparam>
/// <param name="Succeeded">Whether the register had the expected version and was changed.</param>
/// <param name="Current">The register's current content: the new value on success, or the conflicting value on failure.</param>
public sealed record CompareAndSetResult<T>(bool Succeeded, RegisterValue<T> Current);
