using System.Diagnostics;
using System.Text.Json;

namespace Cluster.TestKit;

/// <summary>Runs scripts in the Python that <c>CLUSTER_PYTHON</c> names. Without one, the calling test is skipped.</summary>
internal static class Python
{
    /// <summary>Without <c>__file__</c>, DuckDB assumes a prompt and prints a progress bar once a query has run for two seconds.</summary>
    private const string Launcher = "import sys; __file__ = 'script'; exec(sys.argv.pop(1))";

    private static readonly string? Program = Environment.GetEnvironmentVariable("CLUSTER_PYTHON");

    public static bool IsInstalled => !string.IsNullOrEmpty(Program);

    public static void SkipIfMissing() =>
        Assert.SkipUnless(IsInstalled, "It needs CLUSTER_PYTHON: a Python with the packages of .ci/referees.txt, as .ci/run installs it.");

    /// <summary>Skips the calling test unless Python has a module that only <c>.ci/full</c> installs.</summary>
    public static async Task SkipWithoutAsync(string module)
    {
        var found = await RunAsync("import importlib.util, sys; print(int(importlib.util.find_spec(sys.argv[1]) is not None))", module);
        Assert.SkipWhen(found.GetInt32() == 0, $"It needs the module {module} in CLUSTER_PYTHON, as .ci/full installs it.");
    }

    /// <summary>Runs a script and returns the JSON that it printed, if any. A nonzero exit code fails the test.</summary>
    public static async Task<JsonElement> RunAsync(string script, params string[] arguments)
    {
        SkipIfMissing();
        var token = TestContext.Current.CancellationToken;
        var start = new ProcessStartInfo(Program!, ["-X", "utf8", "-c", Launcher, script, .. arguments])
        {
            RedirectStandardOutput = true,
            RedirectStandardError = true,
        };
        using var python = Process.Start(start)!;
        using var stop = token.Register(python.Kill);
        var output = python.StandardOutput.ReadToEndAsync(token);
        var errors = await python.StandardError.ReadToEndAsync(token);
        await python.WaitForExitAsync(token);
        Assert.True(python.ExitCode == 0, errors);
        return await output is { Length: > 0 } json ? JsonSerializer.Deserialize<JsonElement>(json) : default;
    }
}
