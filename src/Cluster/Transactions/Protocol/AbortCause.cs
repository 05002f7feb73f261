namespace Cluster.Transactions.Protocol;

/// <summary>
/// Why an attempt was aborted. All causes except <see cref="Requested"/>, <see cref="Deadline"/> and <see cref="CallFailed"/> are
/// retryable.
/// </summary>
internal enum AbortCause
{
    /// <summary>The caller requested the abort.</summary>
    Requested,

    /// <summary>The deadline passed before anything was prepared.</summary>
    Deadline,

    /// <summary>An older transaction needed a lock.</summary>
    Wounded,

    /// <summary>A participant lost the session because it moved, crashed or received no message for too long.</summary>
    SessionLost,

    /// <summary>A participant refused to prepare, or a participant in doubt aborted first.</summary>
    Refused,

    /// <summary>A value that was read without a lock has changed, or is about to.</summary>
    Overtaken,

    /// <summary>A call threw after it had written, and the exception was caught.</summary>
    CallFailed,
}
