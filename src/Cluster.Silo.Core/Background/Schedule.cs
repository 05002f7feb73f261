namespace Cluster.Silo;

/// <summary>
/// How often a silo does its periodic work. docs/internals/background-work.md lists all of it, with the loops that wait for events.
/// </summary>
/// <param name="Seconds">The interval while the silo is alert.</param>
/// <param name="QuietSeconds">The interval while it is quiet.</param>
/// <param name="IsPerSilo">Multiplies the quiet interval by the number of silos, for work that involves them all.</param>
internal sealed record Schedule(double Seconds, double QuietSeconds, bool IsPerSilo = false)
{
    public static readonly Schedule Gossip = new(0.5, 5);
    public static readonly Schedule GrainStorage = new(3, 15);
    public static readonly Schedule LockRecords = new(0.5, 0.5);
    public static readonly Schedule LockStores = new(5, 15);
    public static readonly Schedule Proposers = new(1, 1);
    public static readonly Schedule MissedWrites = new(1, 1);
    public static readonly Schedule RegisterMap = new(1, 2, IsPerSilo: true);
    public static readonly Schedule OwnVotes = new(2, 2);
    public static readonly Schedule AllVotes = new(0.5, 5, IsPerSilo: true);
    public static readonly Schedule MemoryReturn = new(2, 2);
    public static readonly Schedule Snapshots = new(5, 5);
    public static readonly Schedule RestoreOrders = new(5, 30);
    public static readonly Schedule Scheduler = new(2, 15, IsPerSilo: true);

    public TimeSpan Interval => TimeSpan.FromSeconds(Seconds);
}
