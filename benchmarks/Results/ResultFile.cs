using System.Diagnostics;
using System.Reflection;
using System.Runtime.InteropServices;
using System.Text.Encodings.Web;
using System.Text.Json;

namespace Cluster.Benchmarks.Results;

/// <summary>The figures of one call of this program.</summary>
/// <param name="Command">The arguments, joined with spaces.</param>
/// <param name="Setup">The build and the machine.</param>
/// <param name="Figures">What was measured.</param>
internal sealed record BenchmarkResult(string Command, string Setup, IReadOnlyList<Figure> Figures);

/// <summary>A JSON file with the latest result of each command. It has a figure on each line, so that changes are easy to review.</summary>
internal static class ResultFile
{
    private static readonly JsonSerializerOptions Options =
        new(JsonSerializerDefaults.Web) { Encoder = JavaScriptEncoder.UnsafeRelaxedJsonEscaping };

    public static List<BenchmarkResult> Read(string file) =>
        File.Exists(file) ? JsonSerializer.Deserialize<List<BenchmarkResult>>(File.ReadAllText(file), Options)! : [];

    public static void Add(string file, string command, IReadOnlyList<Figure> figures)
    {
        var results = Read(file).Where(result => result.Command != command).Append(new(command, DescribeSetup(), figures));
        var entries = results.OrderBy(result => result.Command, StringComparer.Ordinal).Select(result =>
            $"{{\"command\":{Json(result.Command)},\n\"setup\":{Json(result.Setup)},\n"
            + $"\"figures\":[\n{string.Join(",\n", result.Figures.Select(Json))}\n]}}");
        File.WriteAllText(file, $"[\n{string.Join(",\n", entries)}\n]\n");
    }

    private static string Json<T>(T value) => JsonSerializer.Serialize(value, Options);

    private static string DescribeSetup()
    {
        var library = typeof(ClusterClient).Assembly;
        var configuration = library.GetCustomAttribute<AssemblyConfigurationAttribute>()!.Configuration;
        var model = OperatingSystem.IsLinux()
            ? File.ReadLines("/proc/cpuinfo").FirstOrDefault(line => line.StartsWith("model name", StringComparison.Ordinal))
            : null;
        var processor = model?.Split(':')[1].Trim() ?? $"{RuntimeInformation.ProcessArchitecture}";
        return $"Cluster {library.GetName().Version!.ToString(3)} ({LastCommitOfTheSource()}, {configuration}), "
            + $"{Environment.ProcessorCount} cores of {processor}, {RuntimeInformation.OSDescription}, "
            + RuntimeInformation.FrameworkDescription;
    }

    private static string LastCommitOfTheSource()
    {
        string[] arguments = ["-C", Repository.Root, "log", "-1", "--format=%h", "--", "src"];
        using var git = Process.Start(new ProcessStartInfo("git", arguments) { RedirectStandardOutput = true })!;
        return git.StandardOutput.ReadToEnd().Trim();
    }
}
