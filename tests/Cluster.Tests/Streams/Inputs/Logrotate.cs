using System.Diagnostics;

namespace Cluster.Tests.Streams.Inputs;

/// <summary>Runs the real logrotate on one file, with private configuration and state files.</summary>
internal static class Logrotate
{
    private const string Program = "/usr/sbin/logrotate";

    /// <param name="log">The file to rotate.</param>
    /// <param name="directives">Configuration lines, separated by commas.</param>
    /// <param name="day">The day in the <c>dateext</c> suffix. logrotate refuses to rotate twice with the same date.</param>
    public static void Run(string log, string directives, int day = 1)
    {
        Assert.SkipUnless(OperatingSystem.IsLinux() && File.Exists(Program), $"{Program} is missing. Install the package logrotate.");
        using var own = new TemporaryFolder();
        string[] lines = ["rotate 9", "createolddir", $"dateformat -202401{day:00}", .. directives.Split(", ")];
        File.WriteAllText(own.File("config"), $"{log} {{\n{string.Join('\n', lines)}\n}}\n");
        if (!OperatingSystem.IsWindows())
            File.SetUnixFileMode(own.File("config"), UnixFileMode.UserRead);

        using var process = Process.Start(
            new ProcessStartInfo(Program, ["--force", "--state", own.File("state"), own.File("config")]) { RedirectStandardError = true })!;
        var errors = process.StandardError.ReadToEnd();
        process.WaitForExit();
        Assert.True(process.ExitCode == 0, errors);
    }
}
