using System.Globalization;
using System.Runtime.InteropServices;

namespace Cluster.Node;

/// <summary>Gives users' code the named cultures of ICU, and the same default culture on every machine.</summary>
internal static class NodeCulture
{
    private const int OldestIcu = 60;
    private const int NewestIcu = 90;

    /// <summary>Must run before anything uses a culture, because .NET then loads ICU, and ends the process if it is missing.</summary>
    public static void Choose()
    {
        if (OperatingSystem.IsLinux() && !HasIcu())
            AppContext.SetSwitch("System.Globalization.Invariant", true);

        CultureInfo.DefaultThreadCurrentCulture = CultureInfo.DefaultThreadCurrentUICulture = CultureInfo.InvariantCulture;
    }

    private static bool HasIcu()
    {
        for (var version = OldestIcu; version <= NewestIcu; version++)
        {
            // An interpolated string would use a culture.
            if (NativeLibrary.TryLoad("libicui18n.so." + version, out _))
                return true;
        }

        return false;
    }
}
