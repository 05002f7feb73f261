using Cluster.LocalHosting.Arguments;
using Cluster.LocalHosting.Control;
using Cluster.LocalHosting.Engine;
using Cluster.LocalHosting.Processes;
using Cluster.LocalHosting.Terminal;
using Microsoft.Extensions.Configuration;

namespace Cluster.LocalHosting;

/// <summary>Runs a whole local cluster. <c>cluster up</c> starts this program when there is no AppHost project.</summary>
internal static class EngineProgram
{
    public static Task<int> Main(string[] args) => RunAsync(args, ClusterPrograms.In(AppContext.BaseDirectory));

    /// <summary>Runs the cluster until Ctrl+C, a termination signal or a shutdown request. Completes after all processes exit.</summary>
    /// <returns>The exit code: 0 stopped on request, 1 could not start, 2 usage error.</returns>
    public static async Task<int> RunAsync(string[] args, ClusterPrograms programs)
    {
        if (args is [Guardian.Argument, var record, var run])
        {
            Guardian.Run(record, run);
            return 0;
        }

        StandardOutput.Prepare();
        try
        {
            var arguments = AppHostArguments.Parse(args);
            if (arguments.IsHelp)
            {
                Console.Write(HelpText.Create());
                return 0;
            }

            arguments.ExportToPrograms();
            var configuration = arguments.Over(new ConfigurationBuilder().AddEnvironmentVariables().Build());
            await using var engine = new LocalEngine(programs, arguments.Options, configuration, TimeProvider.System);
            await RunAsync(engine, arguments.Options);
            return 0;
        }
        catch (CannotStartException e)
        {
            await Console.Error.WriteLineAsync(e.Message);
            return 1;
        }
        catch (Exception e) when (e is AppHostArgumentException or RequestRefusedException)
        {
            await Console.Error.WriteLineAsync(e is RequestRefusedException ? $"--logs: {e.Message}" : e.Message);
            return 2;
        }
    }

    private static async Task RunAsync(LocalEngine engine, AppHostOptions options)
    {
        using var stop = new CancellationTokenSource();
        using var signals = new StopSignals(() => _ = stop.CancelAsync(), engine.ForceStop);
        await using var console = AppHostConsole.Create(options.Plain, () => engine.Statuses);
        ConsoleFeed? feed = null;
        try
        {
            await engine.PrepareAsync(console.WriteLine, stop.Token);
            feed = new ConsoleFeed(engine, console, options.Logs, TimeProvider.System);
            await engine.StartAsync();
            await engine.ShutdownRequested.WaitAsync(stop.Token);
        }
        catch (OperationCanceledException) when (stop.IsCancellationRequested)
        {
        }

        await (feed?.CancelAnnouncementAsync() ?? Task.CompletedTask);
        console.WriteLine("Stopping; press Ctrl+C again to stop immediately.");
        await engine.DisposeAsync();
        await (feed?.DisposeAsync() ?? ValueTask.CompletedTask);
        console.WriteLine("Stopped.");
    }
}
