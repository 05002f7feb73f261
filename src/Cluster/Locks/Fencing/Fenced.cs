namespace Cluster.Locks.Fencing;

/// <summary>
/// Grain state that only the newest holder of a lock can change. It holds a value and the newest accepted fencing token. Both are stored in
/// one write that is guarded by an ETag, so neither a crash nor a duplicate activation of the grain can separate them.
/// </summary>
/// <typeparam name="T">The type of the guarded state.</typeparam>
/// <example><code>
/// public sealed class OrderGrain([PersistentState("order")] IPersistentState&lt;Fenced&lt;Order&gt;&gt; order) : Grain, IOrderGrain
/// {
///     public async Task ChargeAsync(decimal amount, long token)
///     {
///         order.State.Enter(token, $"order {this.GetPrimaryKeyString()}"); // StaleTokenException: nothing happens
///         order.State.Value.Charged += amount;
///         await order.WriteStateAsync();
///     }
/// }
/// </code></example>
[GenerateSerializer, Alias("Cluster.Locks.Fenced`1")]
public sealed class Fenced<T> where T : new()
{
    /// <summary>Gets or sets the newest accepted token, or 0 if there is none.</summary>
    [Id(0)]
    public long NewestToken { get; set; }

    /// <summary>Gets or sets the guarded state. Call <see cref="Enter"/> before you change it.</summary>
    [Id(1)]
    public T Value { get; set; } = new();

    /// <summary>Accepts a token unless a newer one was already accepted. Write the grain state afterward to persist the token.</summary>
    /// <param name="token">The fencing token of the caller's lock. Must be greater than 0.</param>
    /// <param name="resource">The name of this state in the error message.</param>
    /// <exception cref="StaleTokenException">A newer token was already accepted.</exception>
    public void Enter(long token, string resource)
    {
        ArgumentOutOfRangeException.ThrowIfNegativeOrZero(token);
        if (token < NewestToken)
            throw new StaleTokenException(resource, token, NewestToken);
        NewestToken = token;
    }
}
