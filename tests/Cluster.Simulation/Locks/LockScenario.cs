using Cluster.Locks.Protocol;
using Cluster.Silo.Locks.Protocol;

namespace Cluster.Simulation.Locks;

/// <summary>The settings of a lock simulation: its size, its injected faults, and any planted protocol fault.</summary>
internal sealed record LockScenario
{
    public int Silos { get; init; } = 2;

    /// <summary>How many silos can keep the shard record in a register. The others have only the row.</summary>
    public int SilosWithRegisters { get; init; }

    /// <summary>The store that loses its data at some moment, if one does.</summary>
    public RecordHome? Loses { get; init; }

    /// <summary>Whether the database fails permanently once the record is in the register.</summary>
    public bool DatabaseStaysAway { get; init; }

    /// <summary>A hook for planted faults that wraps the stores of silos.</summary>
    public Func<IRecordStore, IRecordStore> Storing { get; init; } = store => store;

    public int Clients { get; init; } = 3;

    public int WorkersPerClient { get; init; } = 2;

    /// <summary>Whether each client also runs a <see cref="LeaseWorker"/>.</summary>
    public bool HasLeases { get; init; }

    public int Names { get; init; } = 2;

    /// <summary>How long faults are injected.</summary>
    public TimeSpan Trouble { get; init; } = TimeSpan.FromSeconds(12);

    /// <summary>Mean time between two faults; zero for none.</summary>
    public TimeSpan FaultEvery { get; init; } = TimeSpan.FromSeconds(1);

    /// <summary>The maximum duration of a fault.</summary>
    public TimeSpan LongestFault { get; init; } = TimeSpan.FromSeconds(4);

    /// <summary>The share of holders that keep their lock for up to several seconds.</summary>
    public double LongHolds { get; init; } = 0.05;

    public LockFaults Faults { get; init; } = LockFaults.All;

    /// <summary>Whether clock drift stays within the bound that leases tolerate. If not, it reaches ten times that bound.</summary>
    public bool DriftIsBounded { get; init; } = true;

    /// <summary>Whether messages are lost, delayed, duplicated and reordered.</summary>
    public bool NetworkIsFaulty { get; init; } = true;

    /// <summary>Leases are a fifth of the default length, so that the same number of events covers more expiries.</summary>
    public Func<LockTimes> Times { get; init; } = () => new LockTimes
    {
        Lease = TimeSpan.FromSeconds(2),
        Authority = TimeSpan.FromSeconds(1),
        MaxDrift = 0.03,
    };

    public Func<LockRules> Rules { get; init; } = () => LockRules.Standard;

    /// <summary>A hook for planted faults that builds the record an activation writes to take over.</summary>
    public Func<LockShardRecord?, Guid, LockTimes, LockShardRecord> TakeOver { get; init; } = LockShard.TakeOver;

    /// <summary>A hook for planted faults that alters a client's outgoing requests.</summary>
    public Func<LockRequest, LockRequest> Leaving { get; init; } = request => request;

    /// <summary>A hook for planted faults that alters a shard's outgoing replies.</summary>
    public Func<LockReply, LockReply> Answering { get; init; } = reply => reply;

    public LockLinkSettings LinkSettings { get; init; } = new()
    {
        RetransmitAfter = TimeSpan.FromMilliseconds(150),
        AcknowledgeAfter = TimeSpan.FromMilliseconds(40),
        CloseWhenIdleFor = TimeSpan.FromSeconds(3),
    };

    public LockShardSettings ShardSettings { get; init; } = new()
    {
        ResendAfter = TimeSpan.FromMilliseconds(150),
        ReclaimWindow = TimeSpan.FromMilliseconds(400),
        LeasePollTimeout = TimeSpan.FromMilliseconds(600),
        StorageRetryAfter = TimeSpan.FromMilliseconds(50),
    };

    /// <summary>How long after a silo's death its shards are activated elsewhere.</summary>
    public TimeSpan DetectionTime { get; init; } = TimeSpan.FromMilliseconds(400);

    /// <summary>Returns the correct protocol with the same size, times and injected faults.</summary>
    public LockScenario WithoutPlantedFault()
    {
        var (usual, times) = (new LockScenario(), Times());
        return this with
        {
            Times = () => new LockTimes { Lease = times.Lease, Authority = times.Authority, MaxDrift = times.MaxDrift },
            Rules = usual.Rules,
            Storing = usual.Storing,
            TakeOver = usual.TakeOver,
            Leaving = usual.Leaving,
            Answering = usual.Answering,
        };
    }
}
