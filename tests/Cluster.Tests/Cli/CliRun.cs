using System.Text.Json;
using Cluster.Cli;
using Cluster.Cli.Connection;
using Cluster.Tests.Released;

namespace Cluster.Tests.Cli;

/// <summary>The exit code and output of one CLI invocation.</summary>
internal sealed record CliRun(int ExitCode, string Output, string Error)
{
    /// <summary>
    /// Runs the CLI in this process, in <paramref name="folder"/>. Asserts that <c>--json</c> output has all released fields.
    /// </summary>
    public static async Task<CliRun> RunAsync(
        string folder,
        string[] args,
        Func<ClusterLocation, TextWriter?, CancellationToken, Task<ClusterConnection>>? connect = null,
        TimeProvider? time = null,
        CancellationToken? cancellationToken = null,
        LineWriter? error = null,
        string input = "",
        StringWriter? output = null)
    {
        output ??= new StringWriter { NewLine = "\n" };
        error ??= new LineWriter();
        var terminal = new Terminal
        {
            Output = TextWriter.Synchronized(output),
            Error = error,
            Input = new StringReader(input),
            WorkingDirectory = folder,
            Time = time ?? TimeProvider.System,
        };
        var commandLine = new CommandLine(terminal)
        {
            ConnectAsync = connect
                ?? ((_, _, _) => throw new CommandFailedException(Cluster.Cli.ExitCode.NoCluster, "no silo in this test")),
        };
        var exitCode = await commandLine.RunAsync(args, cancellationToken ?? TestContext.Current.CancellationToken);
        var run = new CliRun(exitCode, output.ToString(), error.ToString());
        CommandNames.AssertDocument(args, run.Output, run.Error);
        return run;
    }

    /// <summary>Parses stdout as a single JSON document.</summary>
    public JsonElement Document => JsonElement.Parse(Output);

    /// <summary>Parses the error that a failed command writes to stderr with <c>--json</c>.</summary>
    public JsonElement ErrorDetail => JsonElement.Parse(Error).GetProperty("error");

    /// <summary>The generated <c>ToString</c> would parse both streams and throw on the empty one.</summary>
    public override string ToString() => $"exit code {ExitCode}: {Output}{Error}";
}
