namespace Cluster.Registers.Protocol;

internal enum RegisterOpKind : byte
{
    Read,

    /// <summary>Writes the value. Null deletes the register.</summary>
    Write,

    /// <summary>Writes the value if the register has the expected version.</summary>
    CompareAndSet,

    /// <summary>Reads as soon as the version differs from the expected one, or at the timeout.</summary>
    Watch,

    /// <summary>Prepares a write by storing a promise next to the value, optionally only at the expected version.</summary>
    Promise,

    /// <summary>Resolves a pending promise. A commit installs its value; an abort restores the prior value and version.</summary>
    Settle,

    /// <summary>Records the decision on a promise in a decision register, unless one exists.</summary>
    Decide,

    /// <summary>Removes the entry of a fully settled promise from a decision register.</summary>
    Forget,
}
