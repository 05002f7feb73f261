using System.CommandLine;
using Cluster.Cli.Connection;
using Cluster.Cli.Json;
using Cluster.LocalHosting.Control;
using Spectre.Console;
using Spectre.Console.Rendering;

namespace Cluster.Cli.Resources;

/// <summary><c>cluster status</c>: the state of the resources and silos, and what needs attention.</summary>
internal sealed class StatusCommand : CliCommand
{
    /// <summary>How long the silos may take to answer before the table is shown without them.</summary>
    private static readonly TimeSpan SiloTimeout = TimeSpan.FromSeconds(15);

    /// <summary>Streams and schedules may not answer without a quorum, which is when the silos' table is needed.</summary>
    private static readonly TimeSpan AttentionTimeout = TimeSpan.FromSeconds(5);

    private readonly Option<bool> _watch = new("--watch", "-w") { Description = "Refresh every second until Ctrl+C." };

    public StatusCommand() : base("status", "Shows the resources and the silos, and what needs attention.") => Add(_watch);

    public override IReadOnlyList<string> Examples =>
        ["cluster status", "cluster status --watch", "cluster status --json | jq '.silos[].name'"];

    public override async Task<int> RunAsync(CommandContext context, CancellationToken cancellationToken)
    {
        using var control = context.Location.AppHost is null ? null : context.OpenControl();
        await using var silos = new SiloReader(context);
        if (!context.Arguments.GetValue(_watch))
        {
            Show(context, await ReadAsync(context, control, silos, cancellationToken));
            return ExitCode.Ok;
        }

        try
        {
            await WatchAsync(context, control, silos, cancellationToken);
        }
        catch (OperationCanceledException) when (cancellationToken.IsCancellationRequested)
        {
            // Ctrl+C is the normal way to stop watching.
        }

        return ExitCode.Cancelled;
    }

    private static async Task WatchAsync(
        CommandContext context, ControlClient? control, SiloReader silos, CancellationToken cancellationToken)
    {
        using var timer = new PeriodicTimer(TimeSpan.FromSeconds(1), context.Terminal.Time);
        if (context.Json || !context.Terminal.IsOutputInteractive)
        {
            do
                Show(context, await ReadAsync(context, control, silos, cancellationToken), following: true);
            while (await timer.WaitForNextTickAsync(cancellationToken));
            return;
        }

        await context.Terminal.LiveOutputConsole().Live(new Text("")).StartAsync(async live =>
        {
            do
                live.UpdateTarget(new Cropped(Render(context, await ReadAsync(context, control, silos, cancellationToken))));
            while (await timer.WaitForNextTickAsync(cancellationToken));
        });
    }

    private static async Task<StatusDocument> ReadAsync(
        CommandContext context, ControlClient? control, SiloReader silos, CancellationToken cancellationToken)
    {
        // Run both requests concurrently, because connecting the client is slow.
        var siloList = silos.ReadAsync(SiloTimeout, cancellationToken);
        var resources = control is null ? null : await control.GetResourcesAsync(cancellationToken);
        var (list, error) = await siloList;
        if (control is null && list is null)
            throw new CommandFailedException(ExitCode.NoCluster, $"Cannot reach the cluster specified by the environment: {error}");

        var status = new StatusDocument(control is null ? null : AppHostDocument.From(control.Info), resources, list, error);
        if (list is null)
            return status with { AttentionError = error };

        var (found, unread) = await silos.FindAttentionAsync(AttentionTimeout, cancellationToken);
        return status with { Attention = [.. Attention.Of(list, context.Terminal.Time.GetUtcNow()), .. found], AttentionError = unread };
    }

    private static void Show(CommandContext context, StatusDocument status, bool following = false)
    {
        if (context.Json && following)
            context.WriteJsonLine(status, CliJson.Lines.StatusDocument);
        else if (context.Json)
            context.WriteDocument(status, CliJson.Documents.StatusDocument);
        else
            context.Terminal.OutputConsole().Write(Render(context, status));
    }

    private static Rows Render(CommandContext context, StatusDocument status)
    {
        var now = context.Terminal.Time.GetUtcNow();
        var rows = new List<IRenderable>();
        if (status is { AppHost: { } appHost, Resources: { } resources })
        {
            rows.Add(new Text(
                $"AppHost {appHost.Url}, process {appHost.ProcessId}, up {Duration.Format(now - appHost.StartedAt)}, data in "
                + $"{appHost.DataFolder}"));
            if (ResourceTable.SignInLine(context.Location.AppHost, resources) is { } signIn)
                rows.Add(new Text(signIn));

            rows.Add(new Text(""));
            rows.Add(ResourceTable.Create(resources, now));
            rows.Add(new Text(""));
        }

        rows.Add(status.Silos is { } silos ? SiloTable.Create(silos, now) : new Text($"Cannot query the silos: {status.SilosError}"));
        if (status.Attention.Count > 0)
            rows.Add(new Text("\nNeeds attention:"));

        foreach (var (kind, name, problem) in status.Attention)
            rows.Add(new Text(KeyText.Display($"{kind} {name}: {problem.ReplaceLineEndings(" ")}", 1000), new Style(Color.Red)));

        if (status is { Silos: not null, AttentionError: { } unread })
            rows.Add(new Text($"\n{unread}"));

        return new Rows(rows);
    }
}
