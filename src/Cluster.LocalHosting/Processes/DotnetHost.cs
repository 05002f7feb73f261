using System.Runtime.InteropServices;
using Cluster.LocalHosting.Servers;

namespace Cluster.LocalHosting.Processes;

/// <summary>How .NET programs are started with the runtime that runs this one.</summary>
internal static class DotnetHost
{
    private static readonly string Name = OperatingSystem.IsWindows() ? "dotnet.exe" : "dotnet";

    /// <summary>
    /// The <c>dotnet</c> executable of the running runtime, in the PATH or not; beside a runtime that has none, as in a self-contained
    /// program, that of the machine.
    /// </summary>
    /// <exception cref="CannotStartException">There is neither.</exception>
    public static string Find()
    {
        // .../dotnet/shared/Microsoft.NETCore.App/10.0.x/
        var host = Path.GetFullPath(Path.Combine(RuntimeEnvironment.GetRuntimeDirectory(), "..", "..", "..", Name));
        return File.Exists(host) ? host
            : MachineServers.FindExecutable(Name)
                ?? throw new CannotStartException($"Cannot find dotnet at {host} or on the PATH. Install the .NET SDK.");
    }
}
