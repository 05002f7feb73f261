namespace Cluster.Simulation.Transactions;

/// <summary>Regular expressions for the messages of the transaction checkers. Each planted fault names one as its symptom.</summary>
internal static class Anomalies
{
    /// <summary>Writes form a cycle, as when only a part of a transaction is applied.</summary>
    public const string WriteCycle = "^G0:";

    /// <summary>A cycle with one stale read, such as a lost update.</summary>
    public const string ReadSkew = "^G-single:";

    /// <summary>A cycle with several stale reads.</summary>
    public const string WriteSkew = "^G2:";

    /// <summary>A read misses a transaction that had already ended.</summary>
    public const string StaleRead = "^G-single-realtime:";

    public const string AbortedRead = "^G1a,";

    /// <summary>Two reads of a list disagree, because one saw a write that was later lost.</summary>
    public const string DivergentReads = "^Incompatible order:";

    public const string AppliedTwice = "^Duplicate:";

    public const string WrongTotal = "^The total of";

    public const string PromiseLeft = "^A promise still stands";

    public const string NoProgress = "^There is no progress";
}
