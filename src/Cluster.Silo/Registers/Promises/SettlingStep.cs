namespace Cluster.Silo.Registers.Promises;

/// <summary>The next step in resolving a blocking promise.</summary>
internal enum SettlingStep
{
    /// <summary>Look up the decision. The lookup may wait if there is none yet.</summary>
    Ask,

    /// <summary>Record an abort, unless a decision exists.</summary>
    Break,

    /// <summary>Write the promised value if the promise is still pending.</summary>
    Keep,

    /// <summary>Restore the previous value if the promise is still pending.</summary>
    Undo,

    /// <summary>Done. The blocked operation can retry.</summary>
    Over,
}
