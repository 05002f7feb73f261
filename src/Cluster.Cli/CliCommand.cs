using System.CommandLine;

namespace Cluster.Cli;

/// <summary>A command with usage examples. <see cref="RunAsync"/> reports failure by throwing.</summary>
internal abstract class CliCommand : Command
{
    protected CliCommand(string name, string description) : base(name, description)
    {
    }

    /// <summary>Shown by <c>--help</c>.</summary>
    public virtual IReadOnlyList<string> Examples => [];

    /// <summary>The grace period between Ctrl+C and a forced exit, or null if the command handles signals itself.</summary>
    public virtual TimeSpan? TerminationTimeout => TimeSpan.FromSeconds(5);

    /// <summary>The grace period for a specific invocation.</summary>
    public virtual TimeSpan? TerminationTimeoutOf(CommandContext context) => TerminationTimeout;

    /// <summary>Runs the command and returns its exit code.</summary>
    /// <exception cref="CommandFailedException">The command failed.</exception>
    public abstract Task<int> RunAsync(CommandContext context, CancellationToken cancellationToken);
}
