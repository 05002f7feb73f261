using System.Reflection;
using System.Runtime.InteropServices;
using Cluster.Cli.Json;

namespace Cluster.Cli;

/// <summary><c>cluster version</c>: the installed versions, for bug reports and scripts.</summary>
internal sealed class VersionCommand() : CliCommand("version", "Prints the versions of the CLI and its runtime.")
{
    public static string Current { get; } =
        typeof(VersionCommand).Assembly.GetCustomAttribute<AssemblyInformationalVersionAttribute>()?.InformationalVersion ?? "0.0.0";

    public override Task<int> RunAsync(CommandContext context, CancellationToken cancellationToken)
    {
        var document = new VersionDocument(Current, RuntimeInformation.FrameworkDescription, RuntimeInformation.RuntimeIdentifier);
        if (context.Json)
            context.WriteDocument(document, CliJson.Documents.VersionDocument);
        else
            context.WriteLine($"cluster {document.Version} on {document.Runtime}, {document.Platform}");

        return Task.FromResult(ExitCode.Ok);
    }
}
