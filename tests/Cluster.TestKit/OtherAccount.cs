using System.Diagnostics;

namespace Cluster.TestKit;

/// <summary>Looks at a test's files as a second Unix account.</summary>
internal static class OtherAccount
{
    private const string Name = "nobody";

    public static void SkipUnlessRoot() =>
        Assert.SkipUnless(OperatingSystem.IsLinux() && Environment.IsPrivilegedProcess, "Only root on Linux can run as another account.");

    /// <summary>Tries each file below a folder by its name, and returns the relative paths of those that the account can read.</summary>
    public static async Task<string[]> FindReadableAsync(string folder)
    {
        var files = Directory.GetFiles(folder, "*", SearchOption.AllDirectories).Select(file => Path.GetRelativePath(folder, file));
        const string Script = """for file; do if [ -r "$0/$file" ]; then echo "$file"; fi; done""";
        using var shell = Process.Start(new ProcessStartInfo("/bin/sh", ["-c", Script, folder, .. files.Order(StringComparer.Ordinal)])
        {
            UserName = Name,
            WorkingDirectory = "/",
            RedirectStandardOutput = true,
        })!;
        var output = await shell.StandardOutput.ReadToEndAsync();
        await shell.WaitForExitAsync();
        Assert.Equal(0, shell.ExitCode);
        return output.Split('\n', StringSplitOptions.RemoveEmptyEntries);
    }
}
