using System.CommandLine;
using Cluster.LocalHosting.Control;

namespace Cluster.Cli.Resources;

/// <summary><c>cluster start|stop|restart RESOURCE</c>.</summary>
internal sealed class ResourceActionCommand : CliCommand
{
    private readonly Argument<string> _name = ResourceArgument.Create("RESOURCE", "The resource, such as silo-2 or dashboard.");
    private readonly WaitOptions _wait = new();
    private readonly Func<ResourceStatus, bool> _isDone;

    private ResourceActionCommand(string name, string description, Func<ResourceStatus, bool> isDone)
        : base(name, description)
    {
        _isDone = isDone;
        Add(_name);
        _wait.AddTo(this);
        Add(new IfMatchOption());
    }

    public override IReadOnlyList<string> Examples => [$"cluster {Name} silo-2"];

    public static ResourceActionCommand Start() => new(
        "start",
        "Starts a stopped resource and waits until it is running.",
        IsUp);

    public static ResourceActionCommand Stop() => new(
        "stop",
        "Stops a resource; a silo drains first.",
        resource => resource.State is ResourceState.Exited or ResourceState.FailedToStart);

    public static ResourceActionCommand Restart() => new(
        "restart",
        "Stops a resource, starts it again and waits until it is running.",
        IsUp);

    public override async Task<int> RunAsync(CommandContext context, CancellationToken cancellationToken)
    {
        var name = context.Arguments.GetRequiredValue(_name);
        using var control = context.OpenControl();
        return await ResourceArgument.UseAsync(control, name, () => ActAsync(context, control, name, cancellationToken), cancellationToken);
    }

    private async Task<int> ActAsync(CommandContext context, ControlClient control, string name, CancellationToken cancellationToken)
    {
        await control.ActAsync(name, Name, context.IfMatch, cancellationToken);
        var resources = _wait.Waits(context.Arguments)
            ? await ResourceWatch.UntilAsync(
                control,
                seen => Named(seen, name).All(_isDone),
                resource => context.WriteNote(IsNamed(resource, name) ? $"{resource.Name}: {resource.State}" : null),
                $"{name} to {Name}",
                _wait.Timeout(context.Arguments),
                context.Terminal.Time,
                cancellationToken)
            : await control.GetResourcesAsync(cancellationToken);
        ResourceReport.Write(context, Name, name, [.. Named(resources, name)]);
        return ExitCode.Ok;
    }

    private static bool IsUp(ResourceStatus resource)
    {
        ResourceWatch.ThrowIfAnyFailed([resource]);

        // A program that ran to completion, such as the tour, also counts as started.
        return resource.State is ResourceState.Running || resource is { State: ResourceState.Exited, ExitCode: 0 };
    }

    private static bool IsNamed(ResourceStatus resource, string name) => resource.Name == name || resource.Group == name;

    private static IEnumerable<ResourceStatus> Named(IEnumerable<ResourceStatus> resources, string name) =>
        resources.Where(r => IsNamed(r, name));
}
