using Cluster.Locks.Protocol;
using Cluster.Silo.Locks.Protocol;
using Cluster.Simulation.Engine;

namespace Cluster.Simulation.Locks;

/// <summary>The lock protocol under faults. See <see cref="Seeds"/> for how to run more seeds, or a single one.</summary>
public sealed class LockSimulationTests(ITestOutputHelper output)
{
    private const int UsualSeeds = 600;
    private const int SeedsUntilFound = 3_000;

    /// <summary>Known failing seeds for the planted faults that few seeds expose.</summary>
    private static readonly Dictionary<string, int> Near = new()
    {
        ["a replaced activation goes on"] = 682,
        ["the client forgets that clocks drift"] = 209,
        ["a lease is taken away without a check"] = 579,
        ["a stored lease ends without a write"] = 2571,
        ["the note is taken for the last epoch"] = 221,
    };

    public static TheoryData<string> Faults => [.. PlantedFaults.All.Keys];

    [Fact]
    public void Locks_UnderAllFaults_KeepTheirPromises()
    {
        var summary = Seeds.Run(UsualSeeds, world => LockWorld.Run(world, new LockScenario()));

        output.WriteLine(summary.ToString());
        var faults = Enum.GetValues<LockFaults>().Except([LockFaults.None, LockFaults.All, LockFaults.Storage]);
        Seeds.AssertCovered(summary, ["grants", "lost", "doubled", "refused at resource", .. faults.Select(fault => $"{fault}")]);
    }

    [Fact]
    public void Locks_WithClocksBeyondTheBound_StillExcludeAtTheResource()
    {
        var summary = Seeds.Run(UsualSeeds / 2, world => LockWorld.Run(world, new LockScenario { DriftIsBounded = false }));
        output.WriteLine(summary.ToString());
    }

    [Fact]
    public void Locks_WithTwoActivationsForLong_KeepTheirPromises()
    {
        var summary = Seeds.Run(UsualSeeds / 2, world => LockWorld.Run(world, PlantedFaults.Split(new LockScenario().Times())));
        output.WriteLine(summary.ToString());
    }

    [Fact]
    public void Locks_WithManyClientsOnOneName_KeepTheirPromises()
    {
        var crowd =
            new LockScenario { Clients = 8, Silos = 3, Names = 1, FaultEvery = TimeSpan.FromSeconds(2), Trouble = TimeSpan.FromSeconds(8) };
        var summary = Seeds.Run(UsualSeeds / 4, world => LockWorld.Run(world, crowd));
        output.WriteLine(summary.ToString());
    }

    [Theory]
    [InlineData(false)]
    [InlineData(true)]
    public void Leases_UnderFaults_ExcludeOthers_AndAreLostOnlyWhenBroken(bool hasTwoActivations)
    {
        var usual = new LockScenario();
        var scenario = (hasTwoActivations ? PlantedFaults.Split(usual.Times()) : usual) with { HasLeases = true };
        var summary = Seeds.Run(UsualSeeds / 4, world => LockWorld.Run(world, scenario));

        Assert.True(summary["leases"] > 0, summary.ToString());
    }

    [Fact]
    public void Locks_WithoutFaults_LoseNothing()
    {
        var calm = new LockScenario { Faults = LockFaults.None, NetworkIsFaulty = false };
        var summary = Seeds.Run(UsualSeeds / 4, world => LockWorld.Run(world, calm));

        output.WriteLine(summary.ToString());
        Assert.Equal(0, summary["lost locks"]);
    }

    [Fact]
    public void Locks_WhenHandedOverInOrder_LoseNothing()
    {
        var moves = new LockScenario { Faults = LockFaults.HandOver, NetworkIsFaulty = false };
        var summary = Seeds.Run(UsualSeeds / 4, world => LockWorld.Run(world, moves));

        output.WriteLine(summary.ToString());
        Assert.Equal(0, summary["lost locks"]);
    }

    [Fact]
    public void Locks_BesideASiloWithoutRegisters_KeepTheirPromises()
    {
        var summary = Seeds.Run(UsualSeeds / 6, world => LockWorld.Run(world, PlantedFaults.Mixed), oneIn: 2);

        output.WriteLine(summary.ToString());
        Assert.True(summary["moves"] > 0, summary.ToString());
    }

    [Theory]
    [InlineData(true, 3)]
    [InlineData(false, 3)]
    [InlineData(false, 2)]
    public void Locks_WhenOneStoreLosesItsData_KeepTheirPromises(bool isRow, int silos)
    {
        var losing = PlantedFaults.Losing(isRow ? RecordHome.Row : RecordHome.Register) with { SilosWithRegisters = silos };
        var summary = Seeds.Run(UsualSeeds / 12, world => LockWorld.Run(world, losing), oneIn: 4);

        output.WriteLine(summary.ToString());
        Assert.True(summary["losses"] > 0, summary.ToString());
    }

    [Fact]
    public void Locks_WhileTheDatabaseStaysAway_AreGranted()
    {
        var away = PlantedFaults.Mixed with { SilosWithRegisters = 3, DatabaseStaysAway = true };
        var summary = Seeds.Run(UsualSeeds / 12, world => LockWorld.Run(world, away), oneIn: 4);

        output.WriteLine(summary.ToString());
        Assert.True(summary["outages"] > 0, summary.ToString());
    }

    [Fact]
    public void Locks_WhileOnlyTheirRecordMoves_LoseNothing()
    {
        var moves = PlantedFaults.Mixed with { Faults = LockFaults.None, NetworkIsFaulty = false };
        var summary = Seeds.Run(UsualSeeds / 30, world => LockWorld.Run(world, moves), oneIn: 10);

        output.WriteLine(summary.ToString());
        Assert.True(summary["moves"] > 0, summary.ToString());
        Assert.Equal(0, summary["lost locks"]);
    }

    [LongTheory]
    [MemberData(nameof(Faults))]
    public void PlantedFault_IsFound(string fault)
    {
        var (scenario, symptoms) = PlantedFaults.All[fault];

        Seeds.AssertFinds(
            string.Join('|', symptoms),
            world => LockWorld.Run(world, scenario),
            world => LockWorld.Run(world, scenario.WithoutPlantedFault()),
            SeedsUntilFound,
            Near.GetValueOrDefault(fault, 1));
    }

    [Fact]
    public void Run_WithTheSameSeed_IsTheSameEventByEvent()
    {
        for (var seed = 1UL; seed <= 20; seed++)
        {
            var first = new World(seed);
            var scenario = seed % 4 == 0 ? PlantedFaults.Mixed : new LockScenario();
            LockWorld.Run(first, scenario);
            var second = new World(seed);
            LockWorld.Run(second, scenario);
            Assert.Equal((first.Steps, first.Fingerprint), (second.Steps, second.Fingerprint));
        }
    }

    [Fact]
    public void RecoveryWait_OutlastsEveryLeaseThatTheOldActivationCanHaveRenewed()
    {
        var times = new LockTimes();
        var slow = 1 / (1 - times.MaxDrift);
        var fast = 1 / (1 + times.MaxDrift);

        // The old silo's clock and the client's are slow, the new silo's is fast.
        var latestRenewal = times.Authority * slow;
        var leaseAfterIt = times.HeldUntil(TimeSpan.Zero, TimeSpan.Zero, times.Lease) * slow;
        Assert.True(times.RecoveryWait * fast >= latestRenewal + leaseAfterIt - TimeSpan.FromTicks(10));
    }
}
