using Cluster.Shared;

namespace Cluster.Tests.Sql;

/// <summary>Tests reading cgroup v1 and v2 files. <c>ContainerTests</c> fills a real container.</summary>
public sealed class ContainerMemoryTests
{
    [Theory]
    [InlineData("memory.max", "1000\n", "anon 300\nfile 600\nshmem 50\npagetables 10\nanon_thp 200\nactive_anon 300\n", 640L)]
    [InlineData("memory/memory.limit_in_bytes", "1000\n", "rss 300\ntotal_cache 600\ntotal_rss 300\ntotal_shmem 50\n", 650L)]
    [InlineData("memory.max", "max\n", "anon 300\n", null)]
    [InlineData("memory/memory.limit_in_bytes", "9223372036854771712\n", "total_rss 300\n", null)]
    public void Free_OfAGroup_CountsCachedFilesAsFree(string limitFile, string limit, string stat, long? free)
    {
        using var root = new TemporaryFolder();
        var group = Directory.CreateDirectory(Path.GetDirectoryName(root.File(limitFile))!).FullName;
        File.WriteAllText(root.File(limitFile), limit);
        File.WriteAllText(Path.Combine(group, "memory.stat"), stat);

        Assert.Equal(free, ContainerMemory.Find(root.Path)?.Free());
    }
}
