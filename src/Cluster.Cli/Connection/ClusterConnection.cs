using System.Globalization;
using Cluster.LocalHosting.Logs;
using Microsoft.Extensions.DependencyInjection;
using Microsoft.Extensions.Hosting;
using Microsoft.Extensions.Logging;

namespace Cluster.Cli.Connection;

/// <summary>
/// A cluster client for the lifetime of one command. It avoids the generic host to start faster, since a command needs neither
/// configuration files nor a console lifetime.
/// </summary>
internal sealed class ClusterConnection : IAsyncDisposable
{
    public const string TimeoutKey = "Cluster:Client:ConnectTimeout";

    private const string TimeoutVariable = "Cluster__Client__ConnectTimeout";

    /// <summary>A running silo responds in well under a second.</summary>
    private static readonly TimeSpan DefaultTimeout = TimeSpan.FromSeconds(10);

    private static readonly TimeSpan Grace = TimeSpan.FromSeconds(5);

    private readonly IAsyncDisposable? _owned;
    private PeriodicTimer? _outageChecks;

    public ClusterConnection(ClusterClient client, IAsyncDisposable? owned = null)
    {
        Client = client;
        _owned = owned;
    }

    public ClusterClient Client { get; }

    /// <summary>Joins the cluster as a client; <paramref name="log"/>, when given, gets the client's own log.</summary>
    /// <exception cref="CommandFailedException">No silo could be reached (exit code 3).</exception>
    public static async Task<ClusterConnection> OpenAsync(ClusterLocation location, TextWriter? log, CancellationToken cancellationToken)
    {
        var configuration = location.ClientConfiguration();
        var timeout = TimeoutOf(configuration[TimeoutKey]);
        var services = new ServiceCollection();
        services.AddSingleton(configuration);
        services.AddLogging(logging =>
        {
            if (log is not null)
                logging.AddProvider(WarningsTo(TextWriter.Synchronized(log)));
        });
        // This timeout reports unreachable silos. The outer deadline covers a membership store that hangs.
        services.AddCluster(configuration, options => options.ConnectTimeout = timeout);
        var provider = services.BuildServiceProvider();
        var started = new List<IHostedService>();
        try
        {
            await StartAsync(provider, started, timeout + Grace, cancellationToken);
            return new ClusterConnection(provider.GetRequiredService<ClusterClient>(), new StartedServices(provider, started))
            {
                _outageChecks = new PeriodicTimer(TimeSpan.FromSeconds(3)),
            };
        }
        catch
        {
            await provider.DisposeAsync();
            throw;
        }
    }

    /// <summary>Warns once of each outage of the silos' storage, because the command may be waiting for it.</summary>
    public async Task WarnOfOutagesAsync(Action<string> warn)
    {
        string? known = null;
        while (_outageChecks is not null && await _outageChecks.WaitForNextTickAsync())
        {
            // If the silos do not answer, the command's own calls report that.
            var listing = Client.Silos.ListAsync();
            await ((Task)listing).ConfigureAwait(ConfigureAwaitOptions.SuppressThrowing);
            if (!listing.IsCompletedSuccessfully)
                continue;

            var problem = (await listing).Select(silo => silo.StorageProblem).FirstOrDefault(one => one is not null);
            if (known is null && problem is not null)
                warn($"This command may have to wait for storage. {problem}");

            known = problem;
        }
    }

    public ValueTask DisposeAsync()
    {
        _outageChecks?.Dispose();
        return _owned?.DisposeAsync() ?? ValueTask.CompletedTask;
    }

    /// <summary>Writes the client's warnings and errors, for <c>--verbose</c>.</summary>
    private static CallbackLoggerProvider WarningsTo(TextWriter log) => new(LogLevel.Warning, (level, category, message, exception) =>
        log.WriteLine($"{level} {category}: {message}{(exception is null ? "" : Environment.NewLine + exception)}"));

    private static TimeSpan TimeoutOf(string? text) =>
        text is null ? DefaultTimeout
        : TimeSpan.TryParse(text, CultureInfo.InvariantCulture, out var timeout) && timeout.TotalSeconds is >= 1 and <= 3600 ? timeout
        : throw new CommandFailedException(ExitCode.Usage, $"{TimeoutVariable} is '{text}'. Give 00:00:01 to 01:00:00.");

    private static async Task StartAsync(
        ServiceProvider provider, List<IHostedService> started, TimeSpan timeout, CancellationToken cancellationToken)
    {
        // Creating the client takes seconds on a busy machine, which is no time that a silo had to answer.
        var services = provider.GetServices<IHostedService>().ToList();
        using var deadline = CancellationTokenSource.CreateLinkedTokenSource(cancellationToken);
        deadline.CancelAfter(timeout);
        try
        {
            foreach (var service in services)
            {
                await service.StartAsync(deadline.Token).WaitAsync(deadline.Token);
                started.Add(service);
            }
        }
        catch (OperationCanceledException e) when (!cancellationToken.IsCancellationRequested)
        {
            throw new CommandFailedException(
                ExitCode.NoCluster,
                $"No silo answered within {timeout.TotalSeconds:0} s. See 'cluster status' and 'cluster logs silo'. "
                + $"To wait longer, set {TimeoutVariable}=00:01:00.",
                e);
        }
    }

    /// <summary>Stops the started services in reverse order.</summary>
    private sealed class StartedServices(ServiceProvider provider, List<IHostedService> services) : IAsyncDisposable
    {
        private static readonly TimeSpan StopTimeout = TimeSpan.FromSeconds(2);

        public async ValueTask DisposeAsync()
        {
            using var deadline = new CancellationTokenSource(StopTimeout);
            for (var i = services.Count - 1; i >= 0; i--)
                await services[i].StopAsync(deadline.Token).WaitAsync(StopTimeout).ConfigureAwait(ConfigureAwaitOptions.SuppressThrowing);

            await provider.DisposeAsync();
        }
    }
}
