using System.Globalization;
using Cluster.LocalHosting.Control;

namespace Cluster.LocalHosting.Terminal;

/// <summary>
/// Sends status changes, program output (the tour) and the requested logs to the console. Suggests next steps after startup.
/// </summary>
internal sealed class ConsoleFeed : IAsyncDisposable
{
    private readonly ControlledApplication _application;
    private readonly AppHostConsole _console;
    private readonly Func<string, bool> _isAsked;
    private readonly TimeProvider _time;
    private readonly CancellationTokenSource _stop = new();
    private readonly Task _ready;

    /// <param name="application">The application to show.</param>
    /// <param name="console">The destination.</param>
    /// <param name="logs">The resource or group whose log is shown too, <c>all</c>, or null.</param>
    /// <param name="time">Measures the startup time.</param>
    /// <exception cref="RequestRefusedException">There is no resource of that name.</exception>
    public ConsoleFeed(ControlledApplication application, AppHostConsole console, string? logs, TimeProvider time)
    {
        _application = application;
        _console = console;
        _time = time;
        _isAsked = logs switch
        {
            null => _ => false,
            "all" => _ => true,
            _ => application.NamesOf(logs),
        };
        application.Board.StatusChanged += console.Show;
        application.Logs.Appended += Show;
        _ready = AnnounceReadyAsync();
    }

    /// <summary>
    /// Cancels the startup announcement, which a shutdown would trigger by settling all resources. Changes and logs are still shown.
    /// </summary>
    public async Task CancelAnnouncementAsync()
    {
        await _stop.CancelAsync();
        try
        {
            await _ready;
        }
        catch (OperationCanceledException)
        {
        }
    }

    public async ValueTask DisposeAsync()
    {
        await CancelAnnouncementAsync();
        _application.Board.StatusChanged -= _console.Show;
        _application.Logs.Appended -= Show;
        _stop.Dispose();
    }

    private void Show(LogLine line)
    {
        if (_application.IsProgram(line.Resource))
            _console.WriteLine(line.Text);
        else if (_isAsked(line.Resource))
            _console.WriteLine($"[{line.Resource}] {line.Text}");
    }

    private async Task AnnounceReadyAsync()
    {
        var statuses = await SettledAsync();
        var failed = statuses.Where(s => s.State == ResourceState.FailedToStart).ToList();
        var seconds = (_time.GetUtcNow() - _application.StartedAt).TotalSeconds.ToString("0.0", CultureInfo.InvariantCulture);
        _console.WriteLine("");
        _console.WriteLine(failed.Count == 0 ? $"The cluster started in {seconds} s." : "Not everything could be started:");
        failed.ForEach(s => _console.WriteLine($"  {s.Name}: {s.Reason}{(s.LogFile is null ? "" : $" (log: {s.LogFile})")}"));
        foreach (var (name, address) in _application.ExternalEndpoints)
            _console.WriteLine($"{name}: {address}");

        if (!statuses.Any(s => _application.IsProgram(s.Name)))
        {
            // The tour prints its own suggestions.
            var cluster = CommandText.OfAppHost(_application.DataFolderPath);
            _console.WriteLine("Try next:");
            _console.WriteLine($"  what runs      {cluster} status");
            _console.WriteLine($"  more silos     {cluster} scale silo 5");
            _console.WriteLine($"  all commands   {cluster} --help");
        }

        _console.WriteLine("Ctrl+C stops everything.");
    }

    /// <summary>
    /// Completes when all services are running and all programs have exited. Ignores failed resources and their dependents.
    /// </summary>
    private async Task<IReadOnlyList<ResourceStatus>> SettledAsync()
    {
        while (true)
        {
            var changed = _application.Board.Changed;
            var statuses = _application.Statuses;
            var hasFailed = statuses.Any(s => s.State == ResourceState.FailedToStart);
            bool IsStuck(ResourceStatus status) => hasFailed && status.State == ResourceState.Waiting;
            if (statuses.Count > 0 && statuses.All(s => IsSettled(s) || IsStuck(s)))
                return statuses;

            await changed.WaitAsync(_stop.Token);
        }
    }

    private bool IsSettled(ResourceStatus status) =>
        status.State is ResourceState.Exited or ResourceState.FailedToStart
        || (status.State == ResourceState.Running && !_application.IsProgram(status.Name));
}
