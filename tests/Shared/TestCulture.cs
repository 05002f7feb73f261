using System.Globalization;
using System.Reflection;
using System.Runtime.CompilerServices;

namespace Cluster.TestKit;

/// <summary>
/// Gives all threads of a test process the culture that <c>CLUSTER_CULTURE</c> names, as a machine's language does. xUnit's
/// <c>--culture</c> follows only a test's own calls, so it does not reach grains and background loops.
/// </summary>
internal static class TestCulture
{
    [ModuleInitializer]
    internal static void Choose()
    {
        // A silo that runs a test's pipeline loads this assembly too.
        var isTestProcess = Assembly.GetEntryAssembly() == typeof(TestCulture).Assembly;
        if (isTestProcess && Environment.GetEnvironmentVariable("CLUSTER_CULTURE") is { Length: > 0 } name)
            CultureInfo.DefaultThreadCurrentCulture = CultureInfo.GetCultureInfo(name, predefinedOnly: true);
    }
}
