using Cluster.LocalHosting.Arguments;
using Cluster.LocalHosting.Control;
using Cluster.LocalHosting.Engine;
using Microsoft.Extensions.Configuration;

namespace Cluster.Tests.LocalHosting;

/// <summary>
/// An in-process engine with its own folder, one silo, no tour and a control API client. It runs tests/Cluster.StandIn in place of the real
/// programs.
/// </summary>
internal sealed class RunningEngine : IAsyncDisposable
{
    private readonly TestFolder _folder;
    private readonly HttpClient _http = new();

    private RunningEngine(TestFolder folder, LocalEngine engine, List<string> announced)
    {
        _folder = folder;
        Engine = engine;
        Announced = announced;
        Client = new ControlClient(engine.Control!);
    }

    public LocalEngine Engine { get; }

    public ControlClient Client { get; }

    public IReadOnlyList<string> Announced { get; }

    /// <param name="arguments">Additional command-line arguments.</param>
    public static async Task<RunningEngine> StartAsync(params string[] arguments)
    {
        var running = await PrepareAsync(arguments);
        await running.Engine.StartAsync();
        return running;
    }

    /// <summary>Creates an engine that serves its control API but has started no resources.</summary>
    public static async Task<RunningEngine> PrepareAsync(params string[] arguments)
    {
        var folder = new TestFolder();
        var engine = Create(folder.FolderPath, arguments);
        var announced = new List<string>();
        await engine.PrepareAsync(announced.Add, TestContext.Current.CancellationToken);
        return new RunningEngine(folder, engine, announced);
    }

    public static LocalEngine Create(string folder, params string[] arguments)
    {
        // .../tests/Cluster.Tests/bin/CONFIGURATION/net11.0/
        var output = new DirectoryInfo(AppContext.BaseDirectory.TrimEnd(Path.DirectorySeparatorChar));
        var program = Path.Combine(
            output.Parent!.Parent!.Parent!.Parent!.FullName, "Cluster.StandIn", "bin", output.Parent.Name, output.Name,
            "Cluster.StandIn.dll");
        var parsed = AppHostArguments.Parse(["--embedded", "--silos", "1", "--no-tour", "--data", folder, .. arguments]);
        return new LocalEngine(
            new ClusterPrograms(program, program, program),
            parsed.Options,
            parsed.Over(new ConfigurationBuilder().Build()),
            TimeProvider.System);
    }

    public ResourceStatus Status(string name) => Engine.Statuses.Single(s => s.Name == name);

    public Task StateAsync(string name, ResourceState state) => Eventually.TrueAsync(
        () => Engine.Statuses.Any(s => s.Name == name && s.State == state), $"{name} is {state}");

    public async Task<string> GetAsync(string name, string path) =>
        await _http.GetStringAsync(new Uri(Status(name).Endpoints[0] + path), TestContext.Current.CancellationToken);

    public async Task PostAsync(string name, string path)
    {
        using var answer = await _http.PostAsync(new Uri(Status(name).Endpoints[0] + path), null, TestContext.Current.CancellationToken);
        answer.EnsureSuccessStatusCode();
    }

    public async ValueTask DisposeAsync()
    {
        Client.Dispose();
        _http.Dispose();
        await Engine.DisposeAsync();
        _folder.Dispose();
    }
}
