namespace Cluster.Simulation.Registers.Scale;

/// <summary>The cost of a strong operation must not grow with the cluster. The counts are deterministic.</summary>
public sealed class RegisterScaleTests(ITestOutputHelper output)
{
    private const double MaxGrowth = 1.25;

    [LongFact]
    public Task StrongOperations_OnNineSilos_CostWhatTheyDoOnThree() => AssertFlatAsync(9);

    [LongestFact]
    public Task StrongOperations_OnManySilos_CostWhatTheyDoOnThree() => AssertFlatAsync(25, 125);

    [LongestFact]
    public async Task StrongOperations_OnNineSilosPlacedByRank_NeedMoreMessages()
    {
        foreach (var (small, large) in (await MeasureAsync(3, byRank: true)).Zip(await MeasureAsync(9, byRank: true)))
            Assert.True(large.Messages > small.Messages * MaxGrowth);
    }

    private async Task AssertFlatAsync(params int[] sizes)
    {
        var three = await MeasureAsync(3);
        foreach (var silos in sizes)
        {
            foreach (var (small, large) in three.Zip(await MeasureAsync(silos)))
            {
                Assert.InRange(large.Messages, double.Epsilon, small.Messages * MaxGrowth);
                Assert.InRange(large.Bytes, 1, small.Bytes * 1.05);
                Assert.InRange(large.Syncs, 0, small.Syncs * MaxGrowth);

                // There are 64 homes at most.
                Assert.InRange(small.BusiestBytes / large.BusiestBytes, 0.8 * Math.Min(silos, 64) / 3, silos);
            }
        }
    }

    private Task<ScaleWorld.Costs[]> MeasureAsync(int silos, bool byRank = false) => Task.Run(() =>
    {
        var world = new ScaleWorld(silos, byRank);
        ScaleWorld.Costs[] costs = [world.Measure(isWrite: true), world.Measure(isWrite: false)];
        output.WriteLine($"{silos} silos: a write {costs[0]}; a read {costs[1]}");
        return costs;
    });
}
