namespace Cluster;

/// <summary>
/// Thrown when an action names the state that its caller saw, with <c>IfMatch</c>, and the state is another one now. The action had no
/// effect.
/// </summary>
[GenerateSerializer, Alias("Cluster.StateChangedException")]
public sealed class StateChangedException : ClusterException
{
    /// <summary>Creates the exception.</summary>
    public StateChangedException(string message) : base(message)
    {
    }
}
