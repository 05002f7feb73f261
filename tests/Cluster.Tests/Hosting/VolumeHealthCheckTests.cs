using Cluster.Silo.Registers.Hosting;

namespace Cluster.Tests.Hosting;

public sealed class VolumeHealthCheckTests
{
    private const string Id = "0123456789abcdef0123456789abcdef0123456789abcdef0123456789abcdef";

    [Theory]
    [InlineData(@"/var/lib/docker/volumes/silo-1/_data /my\040data rw master:1 - ext4", null)]
    [InlineData(@"/ /my\040data/registers rw - xfs", null)]
    [InlineData("/ /my rw - ext4", "the container's own file system")]
    [InlineData(@"/ /my\040data rw - tmpfs", "a file system in memory")]
    [InlineData($@"/var/lib/docker/volumes/{Id}/_data /my\040data rw - ext4", "an anonymous volume")]
    [InlineData(@"/var/lib/kubelet/pods/1/volumes/kubernetes.io~empty-dir/data /my\040data rw - ext4", "an emptyDir")]
    public void Folder_IsJudgedByItsInnermostMount(string mount, string? storage) => Assert.Equal(
        storage,
        VolumeHealthCheck.EphemeralStorageOf("/my data/registers/silo-1", ["1 0 0:5 / / rw - overlay x rw", $"2 1 8:1 {mount} x rw"]));
}
