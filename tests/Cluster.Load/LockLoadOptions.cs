namespace Cluster.Load;

/// <summary>Options of the <c>locks</c> command.</summary>
internal sealed class LockLoadOptions
{
    /// <summary>The client's number in the history. A restarted client gets a new one.</summary>
    public int Client { get; set; }

    public int Names { get; set; }

    /// <summary>The prefix of the lock names.</summary>
    public string Prefix { get; set; } = "lock-";

    public int Workers { get; set; }

    /// <summary>The loopback port of the fenced resource.</summary>
    public int Resource { get; set; }

    public string History { get; set; } = "";
}
