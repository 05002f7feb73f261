using System.ComponentModel.DataAnnotations;

namespace Cluster.Sagas;

/// <summary>The retry and timeout options of a step.</summary>
public sealed class SagaStepOptions
{
    private const string OutOfRange = "{0} must be between {1} and {2}.";

    /// <summary>
    /// Gets or sets how many times a step is attempted before it fails and the saga rolls back. The range is 1 to 1,000. The default is
    /// 38, so that the default delays add up to about 15 minutes. The saga needs attention from the third failure on. A refusal ends the
    /// step at once. Pivots, confirmations, compensations and steps after a pivot are retried until they succeed.
    /// </summary>
    [Range(1, 1000, ErrorMessage = OutOfRange)]
    public int Attempts { get; set; } = 38;

    /// <summary>
    /// Gets or sets how long one attempt may take. After that time, its outcome counts as unknown and the step is retried with the same
    /// key. The attempt's token is canceled, but its code may keep running. The range is 10 ms to 1 hour; the default is 30 s.
    /// </summary>
    [Range(typeof(TimeSpan), "00:00:00.010", "01:00:00", ErrorMessage = OutOfRange)]
    public TimeSpan Timeout { get; set; } = TimeSpan.FromSeconds(30);

    /// <summary>
    /// Gets or sets the delay before the first retry. The delay doubles with each retry, with jitter. The range is 1 ms to 1 hour; the
    /// default is 200 ms.
    /// </summary>
    [Range(typeof(TimeSpan), "00:00:00.001", "01:00:00", ErrorMessage = OutOfRange)]
    public TimeSpan FirstPause { get; set; } = TimeSpan.FromMilliseconds(200);

    /// <summary>Gets or sets the maximum delay between attempts. The range is 1 ms to 1 hour; the default is 30 s.</summary>
    [Range(typeof(TimeSpan), "00:00:00.001", "01:00:00", ErrorMessage = OutOfRange)]
    public TimeSpan LongestPause { get; set; } = TimeSpan.FromSeconds(30);
}
