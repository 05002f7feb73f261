using System.CommandLine;
using System.Diagnostics;
using Cluster.Benchmarks.Results;

namespace Cluster.Benchmarks.Measuring;

/// <summary>Measures the startup time of the CLI and of the README's first command, alternating between versions.</summary>
internal static class StartCommand
{
    private const int Runs = 5;

    public static Command Create()
    {
        var tools = new Option<FileInfo[]>("--tool") { Description = "An installed cluster command. Repeat it to compare versions." };
        var checkouts = new Option<DirectoryInfo[]>("--checkout") { Description = "A checkout that is built. Repeat it likewise." };
        var command = new Command("start", "The time of cluster up, of register get, and of the AppHost until its tour has ended.")
        {
            tools.AcceptExistingOnly(),
            checkouts.AcceptExistingOnly(),
        };
        command.SetAction((arguments, cancellationToken) =>
            RunAsync(arguments.GetValue(tools) ?? [], arguments.GetValue(checkouts) ?? [], cancellationToken));
        return command;
    }

    private static async Task RunAsync(FileInfo[] tools, DirectoryInfo[] checkouts, CancellationToken cancellationToken)
    {
        List<(string Work, string Version, double Seconds)> times = [];
        for (var run = 0; run < Runs; run++)
        {
            foreach (var tool in tools.Select(tool => tool.FullName))
            {
                var (up, first, get) = await InEmptyFolderAsync(tool, async (folder, cluster) =>
                {
                    var started = await cluster(["up", "--detach", "--embedded", "--no-tour"]);
                    await cluster(["register", "set", "color", "red"]);
                    string[] read = ["register", "get", "color"];
                    return (started, await cluster(read), await cluster(read));
                }, [], cancellationToken);
                times.AddRange(("cluster up", tool, up), ("the first register get", tool, first), ("cluster register get", tool, get));
            }

            foreach (var checkout in checkouts.Select(checkout => checkout.FullName))
            {
                var cli = Path.Combine(checkout, "src", "Cluster.Cli", "bin", "Debug", "net11.0", "Cluster.Cli.dll");
                var tour = await InEmptyFolderAsync(
                    "dotnet", (folder, _) => TourAsync(checkout, folder, cancellationToken), [cli], cancellationToken);
                times.Add(("dotnet run --project AppHost", checkout, tour));
            }
        }

        foreach (var same in times.GroupBy(time => (time.Work, time.Version), time => time.Seconds))
            Figures.Add(same.Key.Work, Path.GetRelativePath(".", same.Key.Version), ("time", "s", same));
    }

    /// <summary>Runs work that starts a cluster in a new folder, and then stops that cluster.</summary>
    private static async Task<T> InEmptyFolderAsync<T>(
        string program, Func<string, Func<string[], Task<double>>, Task<T>> work, string[] first, CancellationToken cancellationToken)
    {
        var folder = Directory.CreateTempSubdirectory("cluster-start-").FullName;
        try
        {
            return await work(folder, arguments => TimeAsync(folder, program, [.. first, .. arguments], cancellationToken));
        }
        finally
        {
            if (File.Exists(Path.Combine(folder, ".cluster", "apphost.json")))
                await TimeAsync(folder, program, [.. first, "down"], CancellationToken.None);

            Directory.Delete(folder, recursive: true);
        }
    }

    private static async Task<double> TourAsync(string checkout, string folder, CancellationToken cancellationToken)
    {
        var began = Stopwatch.GetTimestamp();
        string[] arguments = ["run", "--no-build", "--project", Path.Combine(checkout, "AppHost"), "--", "--embedded"];
        var start = new ProcessStartInfo("dotnet", arguments) { WorkingDirectory = folder, RedirectStandardOutput = true };
        var appHost = Process.Start(start)!;
        while (await appHost.StandardOutput.ReadLineAsync(cancellationToken) is { } line)
        {
            if (line.Contains("Try next:", StringComparison.Ordinal))
            {
                _ = appHost.StandardOutput.ReadToEndAsync(CancellationToken.None);
                return Stopwatch.GetElapsedTime(began).TotalSeconds;
            }

            if (line.Contains("The tour ends here", StringComparison.Ordinal))
                throw new InvalidOperationException(line);
        }

        throw new InvalidOperationException($"The AppHost of {checkout} ended before its tour. Build it and src/Cluster.Cli first.");
    }

    private static async Task<double> TimeAsync(string folder, string program, string[] arguments, CancellationToken cancellationToken)
    {
        var began = Stopwatch.GetTimestamp();
        await ToolRun.OutputAsync(folder, program, arguments, cancellationToken);
        return Stopwatch.GetElapsedTime(began).TotalSeconds;
    }
}
