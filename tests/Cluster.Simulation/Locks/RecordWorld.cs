using Cluster.Silo.Locks.Protocol;
using Cluster.Simulation.Engine;

namespace Cluster.Simulation.Locks;

/// <summary>The shard's two stores and their faults. Does nothing if no silo has registers.</summary>
internal sealed class RecordWorld(LockWorld world)
{
    public const string Key = "locks/0";

    private readonly SimulatedStore _registers = new(world.World);
    private readonly List<object?> _dumps = [null];
    private SeedSummary _summary = new();
    private bool _isOver;
    private bool _hasLost;
    private bool _staysAway;

    private SeededRandom Random => world.World.Random;

    private bool IsMixed => world.Scenario.SilosWithRegisters < world.Scenario.Silos;

    private bool IsInRegister => _registers.Peek(Key) is LockShardRecord { Role: RecordRole.Live };

    public SimulatedStore StoreOf(RecordHome home) => home == RecordHome.Row ? world.Store : _registers;

    public SiloRecords Of(SimulatedNode silo) =>
        new(silo, world, hasRegisters: world.Silos.Take(world.Scenario.SilosWithRegisters).Contains(silo));

    /// <summary>The store that a silo with registers chooses. During faults, its view of the other silos is arbitrary.</summary>
    public RecordHome Wanted() => IsMixed && (_isOver || Random.Chance(0.5)) ? RecordHome.Row : RecordHome.Register;

    public void Count(string what) => _summary = _summary.With(what, 1);

    public void BeginTrouble()
    {
        if (world.Scenario.SilosWithRegisters == 0)
            return;
        _registers.Faults = world.Store.Faults;
        if (world.Scenario.Faults != LockFaults.None)
            Next();
    }

    public void EndTrouble()
    {
        _isOver = true;
        _registers.Faults = new StoreFaults();
        if (_staysAway)
            world.Store.Faults = new StoreFaults { Failures = 1 };
    }

    /// <summary>Checks that no silo mistook a moved record for a lost one, which would revoke locks and skip epochs.</summary>
    public SeedSummary Check()
    {
        var mayJump = _hasLost && world.Scenario.Loses == RecordHome.Register;
        if (!mayJump && world.Activations.Find(shard => shard.Epoch > LockShardRecord.LossMargin) is { } jumped)
            throw new SimulationFailedException($"No record was lost, but an activation began as if it was: {jumped}");
        return _summary;
    }

    private void Next() => world.World.Schedule(Random.Between(TimeSpan.Zero, TimeSpan.FromSeconds(2)), () =>
    {
        if (_isOver)
            return;
        _dumps.Add(world.Store.Peek(Key));
        if (world.Scenario.DatabaseStaysAway && IsInRegister)
        {
            _staysAway = true;
            BeAway();
            return;
        }

        if (Random.Chance(0.2))
            Lose();
        if (Random.Chance(0.3))
            BeAway();
        else
            world.Store.Faults = _registers.Faults;
        Next();
    });

    private void BeAway()
    {
        world.World.Trace($"the database is away");
        Count("outages");
        world.Store.Faults = new StoreFaults { Failures = 1 };
    }

    /// <summary>Drops the database, restores it from a dump, or deletes the register.</summary>
    private void Lose()
    {
        if (_hasLost || world.Scenario.Loses is not { } home || !IsInRegister)
            return;
        world.World.Trace($"the {home} is lost");
        _hasLost = true;
        Count("losses");
        StoreOf(home).Replace(Key, home == RecordHome.Row ? Random.Pick(_dumps) : null);
    }
}
