namespace Cluster.Transactions.Protocol;

/// <summary>The outcome of a <see cref="RegisterRequest"/>.</summary>
internal enum RegisterAnswer
{
    /// <summary>The request succeeded. A new promise is in place, and a settled one is definitely removed.</summary>
    Done,

    /// <summary>The register did not have the expected version.</summary>
    Mismatch,

    /// <summary>The request had no effect and never will.</summary>
    Failed,

    /// <summary>The request may have taken effect, may still do so, or may never.</summary>
    Unknown,
}
