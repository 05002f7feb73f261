using Cluster.LocalHosting.Arguments;
using Cluster.LocalHosting.Control;
using Cluster.LocalHosting.Logs;
using Cluster.LocalHosting.Processes;
using Cluster.LocalHosting.Servers;
using Cluster.LocalHosting.Supervision;
using Microsoft.Extensions.Configuration;

namespace Cluster.LocalHosting.Engine;

/// <summary>Runs a cluster as local processes: storage, silos, a dashboard and a tour.</summary>
internal sealed class LocalEngine : ControlledApplication, IAsyncDisposable
{
    private const string Silo = "silo";
    private const string Dashboard = "dashboard";
    private const string Tour = "tour";
    private const int MaxSilos = 32;

    private readonly ClusterPrograms _programs;
    private readonly AppHostOptions _options;
    private readonly IConfiguration _configuration;
    private readonly DataFolder _folder;
    private readonly Guardian _guardian;
    private readonly SupervisionContext _context;
    private readonly CancellationTokenSource _kill = new();
    private readonly PortAllocator _ports = new();
    private readonly HttpClient _http = new(new SocketsHttpHandler { UseProxy = false }) { Timeout = TimeSpan.FromSeconds(5) };
    private readonly SemaphoreSlim _scaling = new(1, 1);
    private readonly Lock _lock = new();
    private readonly List<(Stage Stage, Supervisor Supervisor)> _resources = [];
    private Topology? _topology;
    private ControlServer? _control;
    private volatile int _silos;
    private volatile bool _isStopping;

    /// <summary>Locks the data folder, kills the processes that a killed engine left, and starts the guardian.</summary>
    /// <exception cref="CannotStartException">The data folder is in use by another engine, or is not writable.</exception>
    public LocalEngine(ClusterPrograms programs, AppHostOptions options, IConfiguration configuration, TimeProvider time)
    {
        _programs = programs;
        _options = options;
        _configuration = configuration;
        StartedAt = time.GetUtcNow();
        _folder = DataFolder.Open(options.DataFolder);
        _guardian = new Guardian(_folder.Run);
        Logs = new LogStore(_folder.Logs, time);
        _context = new SupervisionContext(new ProcessLauncher(_folder.Run), Logs, Board, time, _kill.Token);
    }

    /// <summary>A stage starts when all earlier stages are running. Stages stop in reverse order.</summary>
    private enum Stage
    {
        Servers,
        Databases,
        Silos,
        Dashboard,
        Tour,
    }

    public override DateTimeOffset StartedAt { get; }

    public override string DataFolderPath => _folder.FolderPath;

    public override LogStore Logs { get; }

    public override IReadOnlyList<ResourceStatus> Statuses => [.. Supervisors.Select(s => s.Status)];

    public override IReadOnlyList<(string Name, string Address)> ExternalEndpoints =>
        [("Dashboard", Control!.SignInLink(Supervisors.Single(s => s.Status.Name == Dashboard).Status.Endpoints[0]))];

    /// <summary>How to reach the control API; null until the engine is prepared.</summary>
    public ControlInfo? Control { get; private set; }

    protected override bool IsStopping => _isStopping;

    private IReadOnlyList<Supervisor> Supervisors
    {
        get
        {
            lock (_lock)
                return [.. _resources.OrderBy(r => r.Stage).Select(r => r.Supervisor)];
        }
    }

    /// <summary>Chooses the storage and opens the control API. Nothing is started yet.</summary>
    /// <param name="announce">Receives one line for each selected store.</param>
    /// <param name="cancellationToken">Cancels the operation.</param>
    /// <exception cref="CannotStartException">The storage or a port of the dashboard is unavailable.</exception>
    public async Task PrepareAsync(Action<string> announce, CancellationToken cancellationToken)
    {
        var port = _configuration.GetValue<int?>("port") ?? _ports.TakeFor(_folder.FolderPath);
        PortAllocator.ThrowIfTaken(port);
        if (_configuration.GetValue<int?>("sql-port") is { } sqlPort)
            PortAllocator.ThrowIfTaken(sqlPort, "sql-port");

        var selection = new ServerSelection(_configuration, _options, _context.Launcher, _ports);
        if (selection.SelectContainers())
        {
            throw new CannotStartException(
                "Containers need Aspire. Use the repository's AppHost: dotnet run --project AppHost -- --storage containers");
        }

        var redis = await selection.SelectRedisAsync(cancellationToken);
        announce($"{ServerSelection.Redis}: {redis.Source}");
        var postgres = await selection.SelectPostgresAsync(cancellationToken);
        announce($"{ServerSelection.Postgres}: {postgres.Source}");
        var grains = selection.SelectGrains(postgres);
        await selection.SaveAsync(cancellationToken);

        _control = new ControlServer(this);
        Control = await _control.StartAsync(cancellationToken) with { Secret = _folder.ReadSecret(_configuration) };
        var sagas = SagaAssemblies.Variables(_configuration, [Path.Combine(Path.GetDirectoryName(_programs.Tour)!, "Trips.dll")]);
        _topology = new Topology(Control, redis, grains, sagas, _configuration.GetValue("drills", false));

        Add(Stage.Servers, ServerSelection.Redis, redis);
        Add(Stage.Servers, ServerSelection.Postgres, postgres);
        Add(Stage.Databases, ServerSelection.Grains, grains);
        _silos = _configuration.GetValue("silos", 3);
        for (var number = 1; number <= _silos; number++)
            AddSilo(number);

        var dashboard = new ClusterProgram(
            _programs.Dashboard, port, () => _topology.DashboardVariables(port, _configuration["scaling"], _configuration["sql-port"]),
            _http);
        Add(Stage.Dashboard, Dashboard, dashboard);
        if (!_configuration.GetValue("no-tour", false))
            Add(Stage.Tour, Tour, new ClusterProgram(_programs.Tour, null, _topology.TourVariables, _http));

        await _folder.PublishAsync(Control, _topology.MemberVariables()!, cancellationToken);
        Log($"Started; control API at {Control.Url}, data in {Control.DataFolder}");
    }

    /// <summary>Starts every resource; returns before all are healthy.</summary>
    public Task StartAsync() => Task.WhenAll(Supervisors.Select(s => s.StartAsync()));

    /// <summary>Stops everything in the reverse of its starting order; does nothing when called again.</summary>
    public async ValueTask DisposeAsync()
    {
        if (_isStopping)
            return;

        _isStopping = true;
        await _scaling.WaitAsync();
        foreach (var stage in _resources.GroupBy(r => r.Stage, r => r.Supervisor).OrderByDescending(g => g.Key))
            await Task.WhenAll(stage.Select(s => s.StopAsync()));

        await (_control?.DisposeAsync() ?? ValueTask.CompletedTask);
        foreach (var supervisor in Supervisors)
            await supervisor.DisposeAsync();

        await _guardian.DisposeAsync();
        Logs.Dispose();
        _folder.Dispose();
        _http.Dispose();
        _kill.Dispose();
        _scaling.Dispose();
    }

    /// <summary>Kills stopping processes instead of waiting for them. Called on a second Ctrl+C.</summary>
    public void ForceStop() => _kill.Cancel();

    public override bool IsProgram(string name) => name == Tour;

    public override void Scale(string group, int count)
    {
        ThrowIfStopping();
        if (Named(group)[0] is not { Group: Silo } silo || silo.Name == group)
            throw new RequestRefusedException(400, $"'{group}' has no replicas. These groups have: {Silo}.");

        _silos = count is >= 1 and <= MaxSilos
            ? count
            : throw new RequestRefusedException(400, $"'{group}' cannot have {count} replicas. Use 1 to {MaxSilos}.");
        _ = ScaleAsync();
    }

    protected override Task StartOneAsync(string name) => Find(name)?.StartAsync() ?? Task.CompletedTask;

    protected override Task StopOneAsync(string name) => Find(name)?.StopAsync() ?? Task.CompletedTask;

    protected override bool IsInGroup(string name, string group) => Find(name)?.Status.Group == group;

    /// <summary>Returns null for a silo that has been removed.</summary>
    private Supervisor? Find(string name) => Supervisors.FirstOrDefault(s => s.Status.Name == name);

    /// <summary>Starts missing silos immediately. Surplus silos, those with the highest numbers, drain and are then removed.</summary>
    private async Task ScaleAsync()
    {
        await _scaling.WaitAsync();
        try
        {
            while (!_isStopping && Supervisors.Where(s => s.Status.Group == Silo).ToList() is var silos && silos.Count != _silos)
            {
                var count = _silos;
                Log($"{Silo} is scaled from {silos.Count} to {count}");
                for (var number = silos.Count + 1; number <= count; number++)
                    await AddSilo(number).StartAsync();

                await Task.WhenAll(silos.Skip(count).Select(RetireAsync));
            }
        }
        catch (CannotStartException e)
        {
            Log($"{Silo} cannot be scaled: {e.Message}", isProblem: true);
        }
        finally
        {
            _scaling.Release();
        }
    }

    private async Task RetireAsync(Supervisor silo)
    {
        await silo.DisposeAsync();
        lock (_lock)
            _resources.RemoveAll(r => r.Supervisor == silo);

        Board.NotifyChanged();
    }

    private Supervisor AddSilo(int number)
    {
        var name = $"{Silo}-{number}";
        var (port, siloPort, gatewayPort) = (_ports.Take(), _ports.Take(), _ports.Take());
        return Add(Stage.Silos, name, new ClusterProgram(
            _programs.Silo, port, () => _topology!.SiloVariables(name, port, siloPort, gatewayPort), _http));
    }

    private Supervisor Add(Stage stage, string name, ResourceDriver driver)
    {
        // The dashboard starts together with the silos, and is healthy once it has reached one.
        var turn = stage == Stage.Dashboard ? Stage.Silos : stage;
        var supervisor = new Supervisor(name, stage == Stage.Silos ? Silo : name, driver, () => AwaitedBy(turn), _context);
        lock (_lock)
            _resources.Add((stage, supervisor));

        return supervisor;
    }

    /// <summary>Describes the first resource that a stage is still waiting for, or returns null.</summary>
    private string? AwaitedBy(Stage stage)
    {
        lock (_lock)
        {
            var awaited = _resources.Where(r => r.Stage < stage).Select(r => r.Supervisor.Status)
                .FirstOrDefault(s => s.State != ResourceState.Running);
            return awaited is null
                ? null
                : $"waits for {awaited.Name}{(awaited.State == ResourceState.FailedToStart ? ", which could not be started" : "")}";
        }
    }

    private void Log(string text, bool isProblem = false) => Logs.Append(LogStore.AppHost, isProblem, text);
}
