using System.Runtime.InteropServices;
using Cluster.LocalHosting.Servers;

namespace Cluster.LocalHosting.Processes;

/// <summary>Locates the host for starting .NET programs on the current runtime.</summary>
internal static class DotnetHost
{
    private static readonly string Name = OperatingSystem.IsWindows() ? "dotnet.exe" : "dotnet";

    /// <summary>
    /// Returns the current runtime's <c>dotnet</c> executable, even if it is not on the PATH. If the runtime has none, as in a
    /// self-contained program, returns the installed one.
    /// </summary>
    /// <exception cref="CannotStartException">Neither exists.</exception>
    public static string Find()
    {
        // .../dotnet/shared/Microsoft.NETCore.App/11.0.x/
        var host = Path.GetFullPath(Path.Combine(RuntimeEnvironment.GetRuntimeDirectory(), "..", "..", "..", Name));
        return File.Exists(host) ? host
            : MachineServers.FindExecutable("dotnet")
                ?? throw new CannotStartException($"Cannot find dotnet at {host} or on the PATH. Install the .NET SDK.");
    }
}
