namespace Cluster.Tests.Storage.Log;

/// <summary>Crashes the log at every operation, on a disk that loses, tears and reorders unsynced writes.</summary>
public sealed class LogCrashTests
{
    private const string LostRecords = "records were acknowledged and";
    private static readonly int Seeds = SampleSize.Of(300);

    [Fact]
    public async Task Recovery_AfterPowerFailureAtEveryOperation_GivesBackAllThatWasAcknowledged()
    {
        for (var crashAt = 0; crashAt < 120; crashAt++)
        {
            for (var seed = 0; seed < Seeds / 30; seed++)
                await RunAsync(new SimulatedDisk(), seed * 1000 + crashAt, crashAt);
        }
    }

    [Fact]
    public async Task Recovery_AfterManyLives_GivesBackAllThatWasAcknowledged()
    {
        for (var seed = 0; seed < Seeds; seed++)
            await RunAsync(new SimulatedDisk(), seed);
    }

    [Fact]
    public async Task Recovery_AfterFailedSyncAndRestartOfTheProcessAlone_LosesNothingItThenServed()
    {
        var failed = 0;
        for (var seed = 0; seed < Seeds; seed++)
            failed += await RunWithFailedSyncAsync(seed, recoveryWritesNothing: false) ? 1 : 0;
        Assert.True(failed > Seeds / 8, $"Only {failed} of {Seeds} runs met the failing sync.");
    }

    [Theory]
    [InlineData(true, false, "is damaged at offset")]
    [InlineData(false, true, LostRecords)]
    public async Task Recovery_WhenSyncsDoNothing_IsFoundToLoseRecords(bool ignoreFileSync, bool ignoreDirectorySync, string symptom)
    {
        var found = await FindSeedAsync(
            symptom,
            seed => RunAsync(new SimulatedDisk { IgnoreFileSync = ignoreFileSync, IgnoreDirectorySync = ignoreDirectorySync }, seed));

        await RunAsync(new SimulatedDisk(), found);
    }

    [Fact]
    public async Task Recovery_ThatTrustsWhatItReadsAfterAFailedSync_IsFoundToLoseRecords()
    {
        var found = await FindSeedAsync(LostRecords, seed => RunWithFailedSyncAsync(seed, recoveryWritesNothing: true));

        await RunWithFailedSyncAsync(found, recoveryWritesNothing: false);
    }

    private static async Task RunAsync(SimulatedDisk disk, int seed, int? crashAt = null)
    {
        var random = new Random(seed);
        var scenario = new LogScenario(disk, random);
        try
        {
            for (var life = 0; life < 5; life++)
            {
                disk.CrashAt = crashAt is not null && life == 0 ? crashAt : random.Next(160);
                await scenario.LiveAsync(steps: 60);
                disk.Crash(random);
            }

            await scenario.LiveAsync(steps: 0);
        }
        catch (LogModelException exception)
        {
            throw new LogModelException($"seed {seed}, crash at {crashAt}: {exception.Message}");
        }
    }

    private static async Task<bool> RunWithFailedSyncAsync(int seed, bool recoveryWritesNothing)
    {
        var random = new Random(seed);
        var disk = new SimulatedDisk();
        var scenario = new LogScenario(disk, random) { RecoveryWritesNothing = recoveryWritesNothing };
        disk.FailSyncAt = random.Next(4, 60);
        await scenario.LiveAsync(steps: 60);
        disk.Restart();
        await scenario.LiveAsync(steps: 0);
        disk.Crash(random);
        await scenario.LiveAsync(steps: 20);
        return disk.SyncFailed;
    }

    private static async Task<int> FindSeedAsync(string symptom, Func<int, Task> run)
    {
        for (var seed = 0; seed < Seeds; seed++)
        {
            var failure = await Record.ExceptionAsync(() => run(seed));
            if (failure?.Message.Contains(symptom, StringComparison.Ordinal) == true)
                return seed;
        }

        throw new InvalidOperationException($"None of {Seeds} seeds showed '{symptom}'.");
    }
}
