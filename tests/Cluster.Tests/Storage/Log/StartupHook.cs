using Cluster.Tests.Storage.Log;

/// <summary>Runs before the entry point when DOTNET_STARTUP_HOOKS names this assembly. The runtime requires this class name.</summary>
internal static class StartupHook
{
    public static void Initialize() => LogWriterProcess.RunIfAsked();
}
