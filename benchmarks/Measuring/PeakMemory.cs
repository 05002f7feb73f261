using System.Globalization;

namespace Cluster.Benchmarks.Measuring;

/// <summary>
/// The peak resident memory of this process or its descendants since <see cref="Begin"/>. Zero on systems without <c>/proc</c>.
/// </summary>
internal static class PeakMemory
{
    private const string Peak = "VmHWM:";

    /// <summary>Writing this value to <c>clear_refs</c> resets the peak.</summary>
    private const string Forget = "5";

    public static void Begin()
    {
        foreach (var process in Family().Where(Directory.Exists))
            File.WriteAllText(Path.Combine(process, "clear_refs"), Forget);
    }

    /// <summary>The peak of this process, or the highest peak among its descendants.</summary>
    public static long Bytes(bool own) => own ? Read("/proc/self") : Family().Skip(1).Select(Read).DefaultIfEmpty().Max();

    /// <summary>The sum of the peaks of some processes and their descendants.</summary>
    public static long Total(IEnumerable<int> roots) => roots.SelectMany(id => Family($"/proc/{id}")).Sum(Read);

    /// <summary>Returns the <c>/proc</c> folder of a process, followed by those of its descendants.</summary>
    private static List<string> Family(string root = "/proc/self")
    {
        var family = new List<string> { root };
        for (var i = 0; i < family.Count; i++)
        {
            try
            {
                family.AddRange(Directory.EnumerateDirectories(Path.Combine(family[i], "task"))
                    .SelectMany(task => File.ReadAllText(Path.Combine(task, "children")).Split(' ', StringSplitOptions.RemoveEmptyEntries))
                    .Select(id => $"/proc/{id}")
                    .ToList());
            }
            catch (IOException)
            {
                // The process or one of its threads has exited.
            }
        }

        return family;
    }

    private static long Read(string folder)
    {
        try
        {
            var line = File.ReadLines(Path.Combine(folder, "status"))
                .FirstOrDefault(line => line.StartsWith(Peak, StringComparison.Ordinal));
            return line is null
                ? 0
                : long.Parse(
                    line[Peak.Length..].Replace("kB", "", StringComparison.Ordinal),
                    NumberStyles.AllowLeadingWhite | NumberStyles.AllowTrailingWhite,
                    CultureInfo.InvariantCulture) << 10;
        }
        catch (IOException)
        {
            // The process has exited.
            return 0;
        }
    }
}
