namespace Cluster.TestKit.Silos;

/// <summary>A network namespace and its address.</summary>
internal sealed record RemoteHost(string Namespace, string Address)
{
    /// <summary>The command that runs a program on this host. It becomes that program, and so has its process ID.</summary>
    public string[] Running(string[] command) => ["ip", "netns", "exec", Namespace, .. command];
}
