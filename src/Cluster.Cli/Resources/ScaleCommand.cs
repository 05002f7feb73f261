using System.CommandLine;
using Cluster.LocalHosting.Control;

namespace Cluster.Cli.Resources;

/// <summary><c>cluster scale GROUP N</c>: changes the number of running replicas.</summary>
internal sealed class ScaleCommand : CliCommand
{
    private readonly Argument<string> _group =
        ResourceArgument.Create("GROUP", "The group of replicas, such as silo.", r => r.Group == r.Name ? [] : [r.Group]);

    private readonly Argument<int> _count = new("N")
    {
        Description = "The desired number of replicas.",
        CustomParser = result => IntegerOption.Parse(result, "N", 0, 1000) ?? 0,
    };

    private readonly WaitOptions _wait = new();

    public ScaleCommand() : base("scale", "Scales a group to N replicas. Replicas drain before they are removed.")
    {
        Add(_group);
        Add(_count);
        _wait.AddTo(this);
        Add(new IfMatchOption());
    }

    public override IReadOnlyList<string> Examples => ["cluster scale silo 5", "cluster scale silo 2 --no-wait"];

    public override async Task<int> RunAsync(CommandContext context, CancellationToken cancellationToken)
    {
        var group = context.Arguments.GetRequiredValue(_group);
        using var control = context.OpenControl();
        return await ResourceArgument.UseAsync(
            control, group, () => ScaleAsync(context, control, group, cancellationToken), cancellationToken);
    }

    private async Task<int> ScaleAsync(CommandContext context, ControlClient control, string group, CancellationToken cancellationToken)
    {
        var count = context.Arguments.GetRequiredValue(_count);
        if (_wait.Waits(context.Arguments) && count > 0)
            await HandOverAsync(context, await control.GetResourcesAsync(cancellationToken), group, count, cancellationToken);

        var resources = await control.ScaleAsync(group, count, context.IfMatch, cancellationToken);
        if (_wait.Waits(context.Arguments))
        {
            resources = await ResourceWatch.UntilAsync(
                control,
                seen => IsScaled(seen, group, count),
                resource => context.WriteNote(resource.Group == group ? $"{resource.Name}: {resource.State}" : null),
                $"{group} to have {count} running replicas",
                _wait.Timeout(context.Arguments),
                context.Terminal.Time,
                cancellationToken);
        }

        ResourceReport.Write(context, "scale", group, [.. resources.Where(r => r.Group == group)]);
        return ExitCode.Ok;
    }

    /// <summary>Moves the replicas of surplus silos while they run. A stopping silo has only seconds for that.</summary>
    private static async Task HandOverAsync(
        CommandContext context, IReadOnlyList<ResourceStatus> resources, string group, int count, CancellationToken cancellationToken)
    {
        var members = resources.Where(r => r.Group == group).OrderBy(r => r.Name.Length).ThenBy(r => r.Name, StringComparer.Ordinal);
        var surplus = members.Skip(count).Where(r => r.ProcessId is not null).Select(r => r.Name).ToList();
        var willBeRefused = context.IfMatch is { } seen && seen != ResourceStatus.ETagOf(members);
        if (surplus.Count == 0 || willBeRefused)
            return;

        await using var connection = await context.ConnectAsync(cancellationToken);
        var silos = connection.Client.Silos;
        var active = (await silos.ListAsync(cancellationToken: cancellationToken)).Where(silo => silo.State == "Active");
        await Task.WhenAll(surplus.Intersect(active.Select(silo => silo.Name)).Select(silo => silos.LeaveAsync(silo, cancellationToken)));
    }

    /// <summary>True when exactly <paramref name="count"/> replicas are running and none is starting or stopping.</summary>
    internal static bool IsScaled(IReadOnlyList<ResourceStatus> resources, string group, int count)
    {
        var members = resources.Where(r => r.Group == group && r.State != ResourceState.Exited).ToList();
        ResourceWatch.ThrowIfAnyFailed(members);
        return members.Count == count && members.TrueForAll(r => r.State == ResourceState.Running);
    }
}
