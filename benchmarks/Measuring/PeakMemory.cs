using System.Globalization;

namespace Cluster.Benchmarks.Measuring;

/// <summary>
/// The most memory that this process, or one that it has started, has held since <see cref="Begin"/>. Zero where there is no <c>/proc</c>.
/// </summary>
internal static class PeakMemory
{
    private const string Peak = "VmHWM:";

    /// <summary>What <c>/proc</c> takes to forget the peak so far.</summary>
    private const string Forget = "5";

    public static void Begin()
    {
        foreach (var process in Family().Where(Directory.Exists))
            File.WriteAllText(Path.Combine(process, "clear_refs"), Forget);
    }

    /// <summary>The peak of this process, or the highest peak among those that it has started.</summary>
    public static long Bytes(bool own) => own ? Read("/proc/self") : Family().Skip(1).Select(Read).DefaultIfEmpty().Max();

    /// <summary>The sum of the peaks of some processes and their descendants.</summary>
    public static long Total(IEnumerable<int> roots) => roots.SelectMany(id => Family($"/proc/{id}")).Sum(Read);

    /// <summary>The folders in <c>/proc</c> of a process and of all that it has started; its own comes first.</summary>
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
                // It, or a thread of it, has ended meanwhile.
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
            // It has ended meanwhile.
            return 0;
        }
    }
}
