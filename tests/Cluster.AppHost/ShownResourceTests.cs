using System.Collections.Immutable;
using Aspire.Hosting.ApplicationModel;
using Cluster.AspireHosting;
using Cluster.LocalHosting.Control;
using Cluster.LocalHosting.Logs;

namespace Cluster.AppHostTests;

/// <summary>Checks the displayed status and the restart decision for each resource state that Aspire reports.</summary>
public sealed class ShownResourceTests : IDisposable
{
    private readonly string _folder = Directory.CreateTempSubdirectory("cluster-apphost-shown-").FullName;
    private readonly LogStore _logs;

    public ShownResourceTests() => _logs = new LogStore(_folder, TimeProvider.System);

    [Fact]
    public void Container_ThatWasRunning_IsStartedAgain()
    {
        var server = Create("postgres");
        Assert.Null(server.Observe(Snapshot(KnownResourceStates.Running, hasStarted: true)));

        Assert.NotNull(server.Observe(Snapshot(KnownResourceStates.Exited, hasStarted: true, exitCode: 137)));
        Assert.Equal(ResourceState.Waiting, server.Status.State);
    }

    [Fact]
    public void Resource_WhoseProcessAspireHasLost_IsDown()
    {
        var (crashed, stopped) = (Create("redis"), Create("redis"));
        crashed.Observe(Snapshot(KnownResourceStates.Running, hasStarted: true));
        stopped.Observe(Snapshot(KnownResourceStates.Running, hasStarted: true));
        stopped.IsWanted = false;

        Assert.NotNull(crashed.Observe(Snapshot("Unknown", hasStarted: true)));
        Assert.Null(stopped.Observe(Snapshot("Unknown", hasStarted: true)));
        Assert.Equal((true, ResourceState.Exited), (stopped.IsDown, stopped.Status.State));
    }

    [Fact]
    public void Container_ThatIsYetToBeMade_HasNotDied()
    {
        var server = Create("redis");
        server.Observe(Snapshot("Starting", hasStarted: false));

        Assert.Null(server.Observe(Snapshot(KnownResourceStates.NotStarted, hasStarted: false)));
        Assert.Equal((ResourceState.Waiting, null), (server.Status.State, server.Status.Reason));
    }

    [Fact]
    public void Container_ThatItsEngineCannotStart_IsReportedWithTheEnginesReason_AndLeftToAspire()
    {
        var server = Create("postgres");
        server.Observe(Snapshot("Starting", hasStarted: true));
        _logs.Append(server.Name, isError: false, "Error: no such image");

        Assert.Null(server.Observe(Snapshot(KnownResourceStates.FailedToStart, hasStarted: true)));
        Assert.Equal((ResourceState.FailedToStart, "Error: no such image"), (server.Status.State, server.Status.Reason));
    }

    [Fact]
    public void Database_WhoseServerDies_IsNotStartedByItself()
    {
        var database = Create("database");
        database.Observe(Snapshot(KnownResourceStates.Running, hasStarted: true));

        Assert.Null(database.Observe(Snapshot(KnownResourceStates.Exited, hasStarted: true, exitCode: 137)));
    }

    [Theory]
    [InlineData(134)]
    [InlineData(-1)]
    public void Program_ThatCrashesOnATakenPort_NamesThePort_ButNotForALaterKill(int exitCode)
    {
        const string crash = "Unhandled exception. System.IO.IOException: Failed to bind to address http://127.0.0.1:15420";
        var server = Create("redis");
        server.Observe(Snapshot(KnownResourceStates.Running, hasStarted: true));
        _logs.Append(server.Name, isError: true, crash);
        _logs.Append(server.Name, isError: true, "   at Program.Main()");

        server.Observe(Snapshot(KnownResourceStates.Finished, hasStarted: true, exitCode));
        Assert.Equal($"crashed: {crash}; starts again after 0.5 s", server.Status.Reason);

        server.Observe(Snapshot(KnownResourceStates.Running, hasStarted: true) with { StartTimeStamp = DateTime.UtcNow.AddSeconds(1) });
        server.Observe(Snapshot(KnownResourceStates.Finished, hasStarted: true, exitCode: 137));
        Assert.StartsWith("was killed;", server.Status.Reason, StringComparison.Ordinal);
    }

    public void Dispose()
    {
        _logs.Dispose();
        Directory.Delete(_folder, recursive: true);
    }

    private ShownResource Create(string type)
    {
        var resource = new ContainerResource("server");
        resource.Annotations.Add(new ShownAnnotation(type, "server", "a container"));
        return new ShownResource(resource, _logs);
    }

    private static CustomResourceSnapshot Snapshot(string state, bool hasStarted, int? exitCode = null) => new()
    {
        ResourceType = "Container",
        Properties = ImmutableArray<ResourcePropertySnapshot>.Empty,
        State = state,
        StartTimeStamp = hasStarted ? DateTime.UtcNow : null,
        ExitCode = exitCode,
    };
}
