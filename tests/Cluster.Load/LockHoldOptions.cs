namespace Cluster.Load;

/// <summary>Options of the <c>hold</c> command.</summary>
internal sealed class LockHoldOptions
{
    public string Name { get; set; } = "";
}
