namespace Cluster.Silo.Sagas.Hosting;

/// <summary>How an attempt ended.</summary>
internal enum AttemptResult
{
    /// <summary>The attempt succeeded, and the driver has its result.</summary>
    Done,

    /// <summary>The participant refused the step, and the step is not retried.</summary>
    Refused,

    /// <summary>The attempt may have taken effect.</summary>
    Unknown,

    /// <summary>The attempt's result is no longer needed.</summary>
    Withdrawn,
}
