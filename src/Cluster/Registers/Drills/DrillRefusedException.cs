namespace Cluster.Registers;

/// <summary>
/// Thrown when a partition drill cannot start: the cluster does not allow drills, another drill is running, or the specified silos do not
/// form one side of a partition.
/// </summary>
[GenerateSerializer, Alias("Cluster.Registers.DrillRefusedException")]
public sealed class DrillRefusedException : ClusterException
{
    /// <summary>Initializes the exception with a message.</summary>
    public DrillRefusedException(string message) : base(message)
    {
    }
}
