using System.Globalization;

namespace Cluster.Shared;

/// <summary>The memory limit of the container that this process shares with its silo, as Linux control groups report it.</summary>
/// <param name="Limit">In bytes.</param>
/// <param name="StatFile">The group's <c>memory.stat</c>.</param>
/// <param name="Counters">The lines of that file that count memory which the kernel cannot reclaim.</param>
internal sealed record ContainerMemory(long Limit, string StatFile, string[] Counters)
{
    /// <summary>Version 1 reports a group without a limit as a number near <see cref="long.MaxValue"/>.</summary>
    private const long Unlimited = 1L << 60;

    /// <summary>Returns null where no limit is set.</summary>
    /// <param name="root">Where the control groups are mounted. A container sees its own group there.</param>
    public static ContainerMemory? Find(string root = "/sys/fs/cgroup") =>
        Read(root, "memory.max", ["anon", "shmem", "kernel_stack", "pagetables", "sock"])
        ?? Read(Path.Combine(root, "memory"), "memory.limit_in_bytes", ["total_rss", "total_shmem"]);

    /// <summary>The bytes that are left. Cached files count as free.</summary>
    public long Free() => Limit - File.ReadLines(StatFile)
        .Select(line => line.Split(' '))
        .Where(fields => Counters.Contains(fields[0]))
        .Sum(fields => long.Parse(fields[1], CultureInfo.InvariantCulture));

    private static ContainerMemory? Read(string group, string limitFile, string[] counters) =>
        Path.Combine(group, limitFile) is var file
        && File.Exists(file)
        && long.TryParse(File.ReadAllText(file), CultureInfo.InvariantCulture, out var limit)
        && limit < Unlimited
            ? new ContainerMemory(limit, Path.Combine(group, "memory.stat"), counters)
            : null;
}
