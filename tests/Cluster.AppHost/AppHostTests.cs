using System.Diagnostics;
using Aspire.Hosting;
using Aspire.Hosting.ApplicationModel;
using Aspire.Hosting.Testing;
using Cluster.LocalHosting.Control;

namespace Cluster.AppHostTests;

public sealed class AppHostTests(RunningApplication running) : IClassFixture<RunningApplication>
{
    private static CancellationToken Cancelled => TestContext.Current.CancellationToken;

    [Fact]
    public async Task Tour_EndsWell()
    {
        var tour = (await running.Control.GetResourcesAsync(Cancelled)).Single(r => r.Name == "tour");

        Assert.True(tour is { State: ResourceState.Exited, ExitCode: 0 }, $"The tour is {tour.State}: {tour.Reason}");
        var text = new List<string>();
        await foreach (var line in running.Control.GetLogsAsync("tour", cancellationToken: Cancelled))
            text.Add(line.Text);

        Assert.Equal("A cluster of 3 silos: silo-1, silo-2, silo-3.", text[0]);
        Assert.Contains("Try next:", text);
    }

    [Fact]
    public async Task Setting_OnTheCommandLine_ReachesTheSilos()
    {
        var silo = (await running.UntilAsync(AllSilosRun(3))).Single(r => r.Name == "silo-1");
        using var http = new HttpClient { BaseAddress = new Uri(silo.Endpoints[0]) };

        Assert.Matches(@"cluster_registers_quota_bytes\S* 200000123\b", await http.GetStringAsync("/metrics", Cancelled));
    }

    [Fact]
    public async Task Silo_Killed_ReturnsByItself()
    {
        var before = (await running.UntilAsync(AllSilosRun(3))).Single(r => r.Name == "silo-2");
        using (var process = Process.GetProcessById(before.ProcessId!.Value))
            process.Kill();

        var after = (await running.UntilAsync(
            all => all.Any(r => r is { Name: "silo-2", State: ResourceState.Running } && r.Restarts > before.Restarts)))
            .Single(r => r.Name == "silo-2");

        Assert.NotEqual(before.ProcessId, after.ProcessId);
        Assert.Equal(before.Endpoints, after.Endpoints);
    }

    [LongestFact]
    public async Task Silo_WhoseLogIsDamaged_SaysSo_CanBeStopped_AndReturnsEmpty()
    {
        await running.UntilAsync(AllSilosRun(3));
        await running.Control.StopAsync("silo-3", Cancelled);
        await UntilAsync(silo => silo.State == ResourceState.Exited);
        var folder = Path.Combine(running.Folder, "registers", "silo-3");
        using (var log = File.OpenHandle(Directory.GetFiles(folder, "*.log").Min()!, access: FileAccess.Write))
            RandomAccess.Write(log, "damage"u8, fileOffset: 1000);

        await running.Control.StartAsync("silo-3", Cancelled);
        await UntilAsync(silo => silo is { ExitCode: 1, Reason: { } reason } && reason.Contains("is damaged at offset"));
        await running.Control.StopAsync("silo-3", Cancelled);
        await UntilAsync(silo => silo.State == ResourceState.Exited);

        Directory.Delete(folder, recursive: true);
        await running.Control.StartAsync("silo-3", Cancelled);
        await running.UntilAsync(AllSilosRun(3));

        Task UntilAsync(Func<ResourceStatus, bool> holds) => running.UntilAsync(all => holds(all.Single(r => r.Name == "silo-3")));
    }

    [LongFact]
    public async Task Silos_ScaledFromAspireAndFromTheControlApi_ComeAndGo()
    {
        await running.UntilAsync(AllSilosRun(3));
        var silos = new InteractionInputCollection([new InteractionInput { Name = "silos", InputType = InputType.Number, Value = "4" }]);

        var scaled = await running.Application.ResourceCommands.ExecuteCommandAsync("silo", "scale", silos, Cancelled);
        Assert.True(scaled.Success, scaled.Message);
        var four = await running.UntilAsync(AllSilosRun(4));
        await running.Control.ScaleAsync("silo", 3, Cancelled);
        await running.UntilAsync(AllSilosRun(3));

        Assert.Throws<ArgumentException>(() => Process.GetProcessById(four.Single(r => r.Name == "silo-4").ProcessId!.Value));
    }

    [Fact]
    public async Task ControlApi_RefusesWhatCannotBe_WithTheReason()
    {
        var replicas = await Assert.ThrowsAsync<ControlException>(() => running.Control.ScaleAsync("dashboard", 2, Cancelled));
        var unknown = await Assert.ThrowsAsync<ControlException>(() => running.Control.StopAsync("silo-99", Cancelled));

        Assert.Equal("'dashboard' has no replicas. These groups have: silo.", replicas.Message);
        Assert.StartsWith("There is no resource 'silo-99'. There are: sqlite,", unknown.Message, StringComparison.Ordinal);
    }

    private static Func<IReadOnlyList<ResourceStatus>, bool> AllSilosRun(int count) => all =>
        all.Count(r => r.Group == "silo") == count && all.Where(r => r.Group == "silo").All(r => r.State == ResourceState.Running);
}
