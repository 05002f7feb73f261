using System.Runtime.InteropServices;

namespace Cluster.TestKit;

/// <summary>Skips the calling test on a system that lacks something.</summary>
internal static class SkipTest
{
    public static bool IsUnderWine { get; } =
        OperatingSystem.IsWindows() && NativeLibrary.TryGetExport(NativeLibrary.Load("ntdll"), "wine_get_version", out _);

    public static void OnWindows(string why) => Assert.SkipWhen(OperatingSystem.IsWindows(), why);

    public static void UnderWine(string why) => Assert.SkipWhen(IsUnderWine, why);

    public static void WithoutShell() => OnWindows("It runs programs of Unix.");

    public static void WithoutCertificates() => UnderWine("Wine 8 cannot create certificates with ECDSA keys.");

    public static void WithoutLinks() => OnWindows("Windows lets only administrators create symbolic links.");
}
