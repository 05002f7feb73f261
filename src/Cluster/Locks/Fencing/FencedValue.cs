namespace Cluster.Locks.Fencing;

/// <summary>The content of a <see cref="FencedRegister{T}"/>: a value and the newest accepted fencing token.</summary>
/// <typeparam name="T">The type of the value.</typeparam>
/// <param name="Exists">
/// Whether there is a value. False before the first write and after a deletion; a stored null counts as a value.
/// </param>
/// <param name="Value">The value, or the default of <typeparamref name="T"/> if there is none.</param>
/// <param name="NewestToken">The newest accepted token, or 0 if there is none.</param>
[GenerateSerializer, Immutable, Alias("Cluster.Locks.FencedValue`1")]
public sealed record FencedValue<T>(bool Exists, T? Value, long NewestToken)
{
    internal static FencedValue<T> None { get; } = new(false, default, 0);
}
