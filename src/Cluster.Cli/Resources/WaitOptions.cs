using System.CommandLine;

namespace Cluster.Cli.Resources;

/// <summary><c>--no-wait</c> and <c>--timeout</c>, for long-running operations.</summary>
internal sealed class WaitOptions
{
    private readonly Option<bool> _noWait = new("--no-wait") { Description = "Return as soon as the AppHost has accepted the request." };

    private readonly IntegerOption _timeout = new(
        "--timeout", "SECONDS", min: 1, max: 86_400, byDefault: ResourceWatch.DefaultTimeoutSeconds,
        "How long to wait. On timeout, the exit code is 4 and the operation continues.");

    public void AddTo(Command command, bool noWait = true)
    {
        if (noWait)
            command.Add(_noWait);

        command.Add(_timeout);
    }

    public bool Waits(ParseResult arguments) => !arguments.GetValue(_noWait);

    public TimeSpan Timeout(ParseResult arguments) => TimeSpan.FromSeconds(arguments.GetValue(_timeout));
}
