using Cluster.Silo.Compute;

/// <summary>Turns the silo's program into a code worker. The runtime looks for this name, outside all namespaces.</summary>
#pragma warning disable CA1050
internal static class StartupHook
#pragma warning restore CA1050
{
    /// <summary>Makes the runtime call <see cref="Initialize"/> before the program's <c>Main</c>.</summary>
    public const string Variable = "DOTNET_STARTUP_HOOKS";

    /// <summary>Never returns.</summary>
    public static void Initialize()
    {
        // The programs that this one starts are no workers.
        Environment.SetEnvironmentVariable(Variable, null);
        Environment.SetEnvironmentVariable("DOTNET_GCHeapHardLimit", null);
        WorkerProgram.Run();
    }
}
