using System.Runtime.InteropServices;
using Cluster.Cli;

try
{
    return await new CommandLine(Terminal.OfProcess()).RunAsync(args);
}
catch (BadImageFormatException)
{
    await Console.Error.WriteLineAsync(
        $"This package of the CLI was not built for {RuntimeInformation.RuntimeIdentifier}. "
        + "Pack it on this platform, or for all platforms with: dotnet pack src/Cluster.Cli -p:AllPlatforms=true");
    return ExitCode.Failed;
}
