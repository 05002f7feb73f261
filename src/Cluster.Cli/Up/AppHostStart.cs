using System.Diagnostics;
using Cluster.Cli.Json;
using Cluster.Cli.Resources;
using Cluster.LocalHosting.Control;
using Cluster.LocalHosting.Terminal;
using Cluster.Shared;

namespace Cluster.Cli.Up;

/// <summary>Starts an AppHost and monitors its startup.</summary>
internal sealed class AppHostStart(
    CommandContext context, string assembly, string workingDirectory, IReadOnlyList<string> arguments, string dataFolder)
{
    private const int LogTail = 30;
    private static readonly TimeSpan PollInterval = TimeSpan.FromMilliseconds(50);

    private readonly string _command = CommandText.OfThisProcess(context.Terminal.WorkingDirectory);

    /// <summary>Runs the AppHost in the foreground and returns its exit code.</summary>
    public async Task<int> AttachedAsync(Interruption interruption)
    {
        interruption.Token.ThrowIfCancellationRequested();
        using var process = AppHostProcess.StartAttached(assembly, workingDirectory, arguments, _command, redirect: context.Json);
        interruption.ForwardTo(process.Id);
        if (context.Json)
            await Task.WhenAll(PumpToErrorAsync(process), ReportAsync(process, interruption.Token));

        // The AppHost handles signals itself, so always wait for it to exit.
        await process.WaitForExitAsync(CancellationToken.None);
        return process.ExitCode is >= ExitCode.Ok and <= ExitCode.Usage ? process.ExitCode : ExitCode.Failed;
    }

    /// <summary>Starts the AppHost in the background, waits until all resources are healthy, and prints the result.</summary>
    /// <exception cref="CommandFailedException">
    /// The AppHost exited or a resource failed to start (exit code 1), or the wait timed out (exit code 4).
    /// </exception>
    public async Task<int> DetachedAsync(TimeSpan timeout, CancellationToken cancellationToken)
    {
        var time = context.Terminal.Time;
        var started = time.GetTimestamp();
        var logFile = Path.Combine(Directory.CreateDirectory(Path.Combine(dataFolder, "logs")).FullName, "console.log");

        // The output has the addresses that sign in.
        Disk.Delete(logFile);
        await Disk.CreatePrivate(logFile).DisposeAsync();
        using var process = AppHostProcess.StartDetached(assembly, workingDirectory, arguments, _command, logFile);
        try
        {
            var info = await WaitForControlAsync(process, logFile, timeout, cancellationToken);
            using var control = new ControlClient(info);
            var resources = await ResourceWatch.UntilAsync(
                control,
                IsHealthy,
                resource => context.WriteNote(resource.IsEmbedded() ? null : $"{resource.Name}: {resource.State}"),
                "all resources to become healthy",
                timeout - time.GetElapsedTime(started),
                time,
                cancellationToken);
            Report(info, new UpDocument(AppHostDocument.From(info), resources, logFile, time.GetElapsedTime(started).TotalSeconds));
            return ExitCode.Ok;
        }
        catch (OperationCanceledException) when (cancellationToken.IsCancellationRequested)
        {
            // Its watchdog kills the processes that it has already started.
            process.Kill();
            throw;
        }
    }

    /// <summary>True when every resource is running or has run to completion.</summary>
    internal static bool IsHealthy(IReadOnlyList<ResourceStatus> resources)
    {
        ResourceWatch.ThrowIfAnyFailed(resources);
        return resources.Count > 0
            && resources.All(r => r.State == ResourceState.Running || r is { State: ResourceState.Exited, ExitCode: 0 });
    }

    private async Task<ControlInfo> WaitForControlAsync(
        Process process, string logFile, TimeSpan timeout, CancellationToken cancellationToken)
    {
        var started = context.Terminal.Time.GetTimestamp();
        while (true)
        {
            if (process.HasExited)
            {
                var tail = string.Join('\n', File.Exists(logFile) ? Disk.ReadText(logFile).TrimEnd().Split('\n').TakeLast(LogTail) : []);
                throw new CommandFailedException(
                    process.ExitCode == ExitCode.Usage ? ExitCode.Usage : ExitCode.Failed,
                    $"The AppHost exited with code {process.ExitCode}. Its output ({logFile}):{Environment.NewLine}{tail}");
            }

            if (ControlClient.FindIn(dataFolder) is { } info && info.ProcessId == process.Id)
                return info;

            if (context.Terminal.Time.GetElapsedTime(started) > timeout)
            {
                throw new CommandFailedException(
                    ExitCode.Unknown,
                    $"The AppHost (process {process.Id}) did not open its control API within {timeout.TotalSeconds:0} s. "
                    + $"Its output: {logFile}");
            }

            await Task.Delay(PollInterval, context.Terminal.Time, cancellationToken);
        }
    }

    private void Report(ControlInfo info, UpDocument document)
    {
        if (context.Json)
        {
            context.WriteDocument(document, CliJson.Documents.UpDocument);
            return;
        }

        context.Terminal.OutputConsole().Write(ResourceTable.Create(document.Resources, context.Terminal.Time.GetUtcNow()));
        context.WriteLine();
        var command = CommandText.WithData(_command, document.AppHost.DataFolder, context.Terminal.WorkingDirectory);
        context.WriteLine($"Up after {document.ElapsedSeconds:0.0} s (process {document.AppHost.ProcessId}).");
        if (ResourceTable.SignInLine(info, document.Resources) is { } signIn)
            context.WriteLine(signIn);

        context.WriteLine($"To check it: {command} status");
        context.WriteLine($"To stop it: {command} down");
    }

    /// <summary>With <c>--json</c>, stdout is reserved for JSON, so the AppHost's output goes to stderr.</summary>
    private async Task PumpToErrorAsync(Process process)
    {
        while (await process.StandardOutput.ReadLineAsync() is { } line)
            context.Terminal.Error.WriteLine(line);
    }

    /// <summary>With <c>--json</c>, a line for each change of a resource.</summary>
    private async Task ReportAsync(Process process, CancellationToken cancellationToken)
    {
        try
        {
            while (!process.HasExited && ControlClient.FindIn(dataFolder)?.ProcessId != process.Id)
                await Task.Delay(PollInterval, context.Terminal.Time, cancellationToken);

            if (process.HasExited || ControlClient.FindIn(dataFolder) is not { } info)
                return;

            using var control = new ControlClient(info);
            var seen = new Dictionary<string, ResourceStatus>();
            await foreach (var resources in control.WatchAsync(CancellationToken.None))
            {
                foreach (var resource in resources.Where(r => !seen.TryGetValue(r.Name, out var last) || last.State != r.State))
                {
                    seen[resource.Name] = resource;
                    context.WriteJsonLine(resource, CliJson.Lines.ResourceStatus);
                }
            }
        }
        catch (OperationCanceledException) when (cancellationToken.IsCancellationRequested)
        {
            // The AppHost was stopped during startup. The caller waits for it to exit.
        }
    }
}
