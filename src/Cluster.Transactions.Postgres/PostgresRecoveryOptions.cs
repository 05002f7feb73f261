using System.ComponentModel.DataAnnotations;

namespace Cluster.Transactions.Postgres;

/// <summary>Options for the recovery of abandoned prepared transactions.</summary>
public sealed class PostgresRecoveryOptions
{
    /// <summary>The name of the configuration section.</summary>
    public const string SectionName = "Cluster:Transactions:Postgres";

    /// <summary>
    /// Gets or sets how often the database is polled for prepared transactions. 10 ms to 1 minute; the default is 500 ms.
    /// </summary>
    [Range(typeof(TimeSpan), "00:00:00.010", "00:01:00")]
    public TimeSpan LookEvery { get; set; } = TimeSpan.FromMilliseconds(500);

    /// <summary>
    /// Gets or sets how long a prepared transaction is left to its coordinator. After that, recovery completes it as decided, or aborts it
    /// if there is no decision. A transaction that takes longer than this from its first participant's vote to its decision may therefore
    /// be aborted. 10 ms to 1 hour; the default is 1.5 s.
    /// </summary>
    [Range(typeof(TimeSpan), "00:00:00.010", "01:00:00")]
    public TimeSpan LeaveFor { get; set; } = TimeSpan.FromMilliseconds(1500);
}
