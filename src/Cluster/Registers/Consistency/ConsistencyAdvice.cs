namespace Cluster.Registers;

/// <summary>The weakest consistency levels that meet an application's needs.</summary>
/// <param name="Read">The level for reads. <see cref="ConsistencyKind.Session"/> requires a session for each user.</param>
/// <param name="Write">The level for writes.</param>
/// <param name="MaxAge">The bound for <see cref="ConsistencyKind.BoundedStaleness"/>.</param>
/// <param name="Reason">An explanation of why these levels are needed and weaker ones are not enough.</param>
public sealed record ConsistencyAdvice(ConsistencyKind Read, ConsistencyKind Write, TimeSpan? MaxAge, string Reason);
