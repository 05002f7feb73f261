using System.CommandLine;

namespace Cluster.Cli;

/// <summary><c>--if-match</c>: names the state that the operator saw. Commands read it from <see cref="CommandContext.IfMatch"/>.</summary>
internal sealed class IfMatchOption : Option<string?>
{
    public IfMatchOption() : base("--if-match")
    {
        Description = "Act only in the state that you saw: its eTag, as shown with --json. Exit with code 1 otherwise.";
        HelpName = "ETAG";
    }
}
