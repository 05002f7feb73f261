using System.ComponentModel.DataAnnotations;

namespace Cluster.Silo;

/// <summary>
/// Options for the participants of transactions. Bound from the <c>Cluster:Transactions</c> section. Correctness does not depend on these
/// values.
/// </summary>
public sealed class ClusterTransactionsOptions
{
    /// <summary>The name of the configuration section.</summary>
    public const string SectionName = "Cluster:Transactions";

    private const string OutOfRange = SectionName + ":{0} must be between {1} and {2}.";

    /// <summary>
    /// Gets or sets how long a transaction that has not been asked to prepare may be idle at a participant before it loses its locks there.
    /// 1 s to 1 day; the default is 30 s.
    /// </summary>
    [Range(typeof(TimeSpan), "00:00:01", "1.00:00:00", ErrorMessage = OutOfRange)]
    public TimeSpan IdleTimeout { get; set; } = TimeSpan.FromSeconds(30);

    /// <summary>
    /// Gets or sets how long a participant waits for the coordinator of a prepared transaction before it determines the outcome itself. 100
    /// ms to 1 minute; the default is 1 s.
    /// </summary>
    [Range(typeof(TimeSpan), "00:00:00.100", "00:01:00", ErrorMessage = OutOfRange)]
    public TimeSpan InDoubtPatience { get; set; } = TimeSpan.FromSeconds(1);

    /// <summary>
    /// Gets or sets how long a participant may defer writes that no caller waits for, such as the record that a commit was applied. The
    /// next vote writes them sooner. A longer delay costs less but leaves more to resolve after a crash. 1 ms to 10 s; the default is 3 s.
    /// </summary>
    [Range(typeof(TimeSpan), "00:00:00.001", "00:00:10", ErrorMessage = OutOfRange)]
    public TimeSpan LazyWrite { get; set; } = TimeSpan.FromSeconds(3);

    /// <summary>
    /// Gets or sets how long a commit is remembered if its coordinator never reports that it is done. Must be longer than any transaction's
    /// timeout. 1 minute to 1 day; the default is 10 minutes.
    /// </summary>
    [Range(typeof(TimeSpan), "00:01:00", "1.00:00:00", ErrorMessage = OutOfRange)]
    public TimeSpan RememberFor { get; set; } = TimeSpan.FromMinutes(10);

    /// <summary>
    /// Gets or sets how long the results of declared transactions are kept for a silent process. Keep this longer than any transaction's
    /// timeout: a caller that asks after this time gets an unknown outcome. 75 minutes to 1 day; the default is 2 hours.
    /// </summary>
    [Range(typeof(TimeSpan), "01:15:00", "1.00:00:00", ErrorMessage = OutOfRange)]
    public TimeSpan RememberDeclaredFor { get; set; } = TimeSpan.FromHours(2);

    /// <summary>
    /// Gets or sets whether the sequencer borrows small states that declared transactions use constantly. It keeps them in one record, so
    /// that a batch needs one write. An ordinary transaction on a borrowed state waits until the state is returned. The default is true.
    /// </summary>
    public bool BorrowStates { get; set; } = true;

    /// <summary>
    /// Gets or sets how many transaction attempts the silo keeps in its in-memory journal, for diagnostics. 0 disables the journal and its
    /// overhead. 0 to 100,000; the default is 1,000.
    /// </summary>
    [Range(0, 100_000, ErrorMessage = OutOfRange)]
    public int Journal { get; set; } = 1000;
}
