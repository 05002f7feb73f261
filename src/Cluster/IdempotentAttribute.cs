namespace Cluster;

/// <summary>
/// Marks a grain interface method as safe to retry. Running the method twice must have the same effect as running it once, whether the runs
/// are concurrent or far apart, on one silo or on two. Either run may supply the response. Reads and "set to 5" are idempotent; "add 5" is
/// not, unless the call carries an ID that the grain remembers.
/// <para>
/// A client created by <c>services.AddCluster()</c> retries such a call when an attempt gets no response within
/// <see cref="ClusterClientOptions.AttemptTimeout"/>, and immediately when its connection or target silo fails. Attempts run concurrently;
/// the first response wins and the others are ignored. An exception thrown by the method counts as a response and is not retried. If no
/// response arrives by the deadline, the call throws <see cref="OutcomeUnknownException"/>, or <see cref="ClusterUnreachableException"/> if
/// nothing could be sent. While many calls are slow, a budget limits the extra attempts.
/// </para>
/// <para>
/// All other calls are sent once and never retried. At the deadline they throw <see cref="OutcomeUnknownException"/>, or Orleans' own
/// exception if the program configures clustering in code. For both kinds of call, the deadline is the method's
/// <see cref="ResponseTimeoutAttribute"/> if it has one; otherwise, see <see cref="ClusterClientOptions.CallTimeout"/>. Grain-to-grain
/// calls inside the silos are not retried.
/// </para>
/// </summary>
[AttributeUsage(AttributeTargets.Method)]
public sealed class IdempotentAttribute : Attribute;
