using Cluster.Locks;
using Cluster.Locks.SharedMemory;

namespace Cluster.Contracts.Locks;

public sealed class SharedMemoryLockTests(SharedMemoryLockTests.Provider setting, ITestOutputHelper output)
    : LockProviderContract<SharedMemoryLockTests.Provider>(setting, output)
{
    [Fact]
    public async Task Holder_Stopped_KeepsTheLock_UntilItIsKilled()
    {
        var mine = await LockAsync();
        using var holder = await Setting.HoldAsync(Name);
        var first = await holder.AcquireAsync();

        holder.Signal("STOP");
        Assert.Null(await mine.TryAcquireAsync(TimeSpan.FromSeconds(3), Cancellation));
        var waiting = mine.AcquireAsync(MaxWait, Cancellation).AsTask();
        holder.Kill();

        await using var held = await waiting;
        Assert.True(held.FencingToken > first);
    }

    [Fact]
    public async Task NewLock_TakenByProcessesAtOnce_HasOneHolder()
    {
        Assert.SkipUnless(OperatingSystem.IsLinux(), "Locks in shared memory need Linux.");
        const int Names = 500;
        using var folder = new TemporaryFolder();
        File.WriteAllBytes(folder.File("barrier"), new byte[4096]);
        using var first = LockProcess.Start(new Dictionary<string, string?>(), ["race", folder.Path, $"{Names}", "2"]);
        using var second = LockProcess.Start(new Dictionary<string, string?>(), ["race", folder.Path, $"{Names}", "2"]);

        var wins = await Task.WhenAll(first.ReceiveAsync(), second.ReceiveAsync());

        Assert.Equal(Names, wins[0].Length);
        Assert.Equal(0, wins[0].Zip(wins[1]).Count(name => name.First == name.Second));
    }

    [Theory]
    [InlineData("fuse.glusterfs", true)]
    [InlineData("fuse.sshfs", true)]
    [InlineData("fuse.s3fs", true)]
    [InlineData("fuse.unknown-file-system", true)]
    [InlineData("fuse", true)]
    [InlineData("nfs4", true)]
    [InlineData("ceph", true)]
    [InlineData("fuse.mergerfs", false)]
    [InlineData("fuseblk", false)]
    [InlineData("ext4", false)]
    [InlineData("tmpfs", false)]
    [InlineData("overlay", false)]
    public void FileSystem_ThatOtherMachinesMayShare_IsRefused(string type, bool isShared) =>
        Assert.Equal(isShared, SharedFileSystems.Include(type));

    public sealed class Provider : LockProviderSetting
    {
        public Provider()
        {
            if (!OperatingSystem.IsLinux())
                WhyNot = "Locks in shared memory need Linux.";
        }

        public override bool HasLease => false;

        protected override IReadOnlyList<string> Arguments => ["--provider", "shared-memory", "--at", Folder.File("locks")];

        public override ValueTask<IFencedLockProvider> OpenAsync(TimeProvider? time = null) =>
            new(new SharedMemoryLocks(Folder.File("locks")));
    }
}
