using System.Diagnostics;
using System.Globalization;
using Cluster.Locks;
using Cluster.Locks.FileSystem;
using Cluster.Locks.Session;
using Cluster.Silo.Locks;
using Microsoft.Extensions.DependencyInjection;
using Microsoft.Extensions.Time.Testing;

namespace Cluster.Tests.Locks;

public sealed class LeaseClockTests(LockCluster cluster) : IClassFixture<LockCluster>
{
    [LongFact]
    public void Timestamp_IsTheTimeSinceTheMachineStarted()
    {
        Assert.SkipUnless(OperatingSystem.IsLinux(), "Reads /proc/uptime, which counts the time for which the machine was suspended.");
        var clock = LeaseClock.For(TimeProvider.System);

        var before = Uptime();
        var read = clock.GetTimestamp() / (double)clock.TimestampFrequency;

        Assert.InRange(read, before, Uptime() + 0.01); // The file has two decimals.
    }

    /// <summary>Simulates a suspend with a time namespace whose boot clock is a day ahead of its monotonic clock.</summary>
    [LongFact]
    public async Task Timestamp_OnAMachineThatWasSuspendedForADay_IsTheTimeSinceItStarted()
    {
        Assert.SkipUnless(await RunAsync("unshare", "--time", "--boottime", "86400", "true") == 0,
            "Time namespaces need Linux 5.6, unshare and the rights of an administrator.");

        Assert.Equal(0, await RunAsync(
            "unshare", "--time", "--boottime", "86400", "dotnet", typeof(LeaseClockTests).Assembly.Location, "--filter-method",
                $"*.{nameof(Timestamp_IsTheTimeSinceTheMachineStarted)}"));
    }

    [LongFact]
    public void Leases_AreJudgedByThisClock_ByClientsAndSilos()
    {
        using var folder = new TemporaryFolder();
        using var session = LockSession.WithDefaults(cluster.Cluster.Client);
        using var host = ActivatorUtilities.CreateInstance<LockHost>(cluster.Cluster.Silos[0].ServiceProvider);
        var clock = LeaseClock.For(TimeProvider.System);

        Assert.Equal(OperatingSystem.IsLinux() || OperatingSystem.IsMacOS(), clock != TimeProvider.System);
        Assert.Same(clock, session.Time);
        Assert.Same(clock, host.Time);
        Assert.Same(clock, new FileSystemLocks(folder.File("locks")).Time);
    }

    [LongFact]
    public void For_AnotherClockThanTheSystems_IsThatOne()
    {
        var time = new FakeTimeProvider();
        Assert.Same(time, LeaseClock.For(time));
    }

    private static double Uptime() => double.Parse(File.ReadAllText("/proc/uptime").Split(' ')[0], CultureInfo.InvariantCulture);

    private static async Task<int> RunAsync(string program, params string[] arguments)
    {
        try
        {
            using var process = Process.Start(
                new ProcessStartInfo(program, arguments) { RedirectStandardOutput = true, RedirectStandardError = true })!;
            await Task.WhenAll(process.StandardOutput.ReadToEndAsync(), process.StandardError.ReadToEndAsync(), process.WaitForExitAsync());
            return process.ExitCode;
        }
        catch (System.ComponentModel.Win32Exception)
        {
            return -1; // The program is not installed.
        }
    }
}
