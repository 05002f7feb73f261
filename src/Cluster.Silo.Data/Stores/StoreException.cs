namespace Cluster.Silo.Stores;

/// <summary>A store refused or failed a request. The message names the path.</summary>
internal sealed class StoreException(string message, Exception? innerException = null) : IOException(message, innerException)
{
    /// <summary>Whether a retry may succeed. A write that fails in this way may have taken effect.</summary>
    public bool IsTransient { get; init; }

    /// <summary>Whether the store's disk is full. The write had no effect, and succeeds once there is room.</summary>
    public bool IsFull { get; init; }

    /// <summary>Whether the store no longer has the version of a file that was listed.</summary>
    public bool IsChanged { get; private init; }

    public static StoreException Changed(string path) =>
        new($"The file {path} changed or was deleted while it was in use. Try again once the file stops changing.") { IsChanged = true };
}
