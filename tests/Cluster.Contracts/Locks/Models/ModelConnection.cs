using Cluster.Locks.RabbitMq;

namespace Cluster.Contracts.Locks;

/// <summary>A simulated connection with one channel.</summary>
internal sealed class ModelConnection
{
    /// <summary>Requests in flight to the broker.</summary>
    public Queue<ModelRequest> Requests { get; } = new();

    /// <summary>Messages in flight to the client. A null is a publisher confirm.</summary>
    public Queue<(TurnMessage Message, ulong Tag, bool IsRedelivered)?> Answers { get; } = new();

    public Dictionary<ulong, (long Number, TurnMessage Message)> Unacknowledged { get; } = [];

    public ulong Delivered { get; set; }

    /// <summary>The number of messages that the client has published, whether confirmed or not.</summary>
    public int Published { get; set; }

    public int Confirmed { get; set; }

    /// <summary>Whether the broker has closed the connection. The client notices after reading all earlier messages.</summary>
    public bool IsCut { get; set; }
}
