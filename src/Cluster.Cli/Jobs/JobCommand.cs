using System.CommandLine;

namespace Cluster.Cli.Jobs;

/// <summary><c>cluster job run</c>: custom jobs.</summary>
internal sealed class JobCommand : Command
{
    public JobCommand() : base("job", "Runs a custom job.") => Add(new JobRunCommand());
}
