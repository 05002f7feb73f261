using System.Collections;

namespace Cluster.LocalHosting.Processes;

/// <summary>A process to start.</summary>
/// <param name="Path">The executable, as an absolute path.</param>
/// <param name="Arguments">Without the executable itself.</param>
/// <param name="Environment">The complete environment. Nothing is inherited.</param>
/// <param name="WorkingDirectory">An absolute path.</param>
internal sealed record ProcessSpec(
    string Path, IReadOnlyList<string> Arguments, IReadOnlyDictionary<string, string> Environment, string WorkingDirectory);

internal static class ProcessEnvironment
{
    private static readonly string[] OfThisProcessOnly =
        ["ASPNETCORE_URLS", "ASPNETCORE_HTTP_PORTS", "ASPNETCORE_HTTPS_PORTS", "DOTNET_LAUNCH_PROFILE", RunRecord.Variable];

    private static readonly StringComparer Names = OperatingSystem.IsWindows() ? StringComparer.OrdinalIgnoreCase : StringComparer.Ordinal;

    /// <summary>
    /// Returns this process's variables without its hosting settings. Adds <c>DOTNET_ROOT</c>, so that .NET tools find their runtime.
    /// </summary>
    public static Dictionary<string, string> Inherited()
    {
        var variables = Environment.GetEnvironmentVariables().Cast<DictionaryEntry>()
            .Where(variable => !OfThisProcessOnly.Contains((string)variable.Key))
            .ToDictionary(variable => (string)variable.Key, variable => (string?)variable.Value ?? "", Names);
        variables.TryAdd("DOTNET_ROOT", Path.GetDirectoryName(DotnetHost.Find())!);
        return variables;
    }
}
