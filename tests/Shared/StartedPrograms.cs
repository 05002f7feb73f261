using System.Runtime.CompilerServices;

namespace Cluster.TestKit;

/// <summary>
/// Sets runtime options for the processes that tests start. These live for seconds, and would spend much of their CPU time on call counting
/// and tiered recompilation. Call counting is therefore off, except at full size, where loads last a minute and methods are recompiled
/// after 512 calls. W^X double mapping of code pages is off too.
/// </summary>
internal static class StartedPrograms
{
    [ModuleInitializer]
    internal static void SetEnvironment()
    {
        // The runtime parses these values as hexadecimal.
        if (Environment.GetEnvironmentVariable("CLUSTER_FAULTS") == "full")
            SetUnlessGiven("DOTNET_TC_CallCountThreshold", "200");
        else
            SetUnlessGiven("DOTNET_TC_CallCounting", "0");
        SetUnlessGiven("DOTNET_EnableWriteXorExecute", "0");
    }

    private static void SetUnlessGiven(string variable, string value)
    {
        if (Environment.GetEnvironmentVariable(variable) is null)
            Environment.SetEnvironmentVariable(variable, value);
    }
}
