using System.Security.AccessControl;
using System.Security.Principal;
using Cluster.Formats;
using Cluster.Silo.Compute;
using Cluster.Silo.Streams.Inputs.Files;

namespace Cluster.Tests.Platform;

/// <summary><c>.ci/run</c> runs these tests three times: on Linux, in the strict mode, and under Wine.</summary>
public sealed class DiskTests : IDisposable
{
    private const string OnlyByTheRules = "It needs Windows, or CLUSTER_STRICT_FILES=1.";

    private readonly TemporaryFolder _folder = new();

    private static CancellationToken Token => TestContext.Current.CancellationToken;

    public void Dispose() => _folder.Dispose();

    [Theory]
    [InlineData("a:b", "a%3Ab")]
    [InlineData("CON", "%43ON")]
    [InlineData("nul.tar.gz", "%6Eul.tar.gz")]
    [InlineData("com1 .csv", "%63om1 .csv")]
    [InlineData("Ltd..", "Ltd.%2E")]
    [InlineData("why? ", "why%3F%20")]
    [InlineData("k=CON", "k=CON")]
    [InlineData("console.log", "console.log")]
    public void Name_ThatWindowsForbids_IsEscaped(string name, string escaped)
    {
        Assert.Equal((name != escaped, escaped), (WindowsNames.IsForbidden(name), WindowsNames.Escape(name)));
        Assert.False(WindowsNames.IsForbidden(escaped));
    }

    [Fact]
    public void Operations_OnPathsOfMoreThan260Characters_Work()
    {
        var folder = Path.Join(new string('a', 150), new string('ü', 100), new string('c', 50));
        var (first, second) = (_folder.Write($"{folder}/first", "1"), _folder.Write($"{folder}/second", "2"));

        Assert.False(Disk.TryMove(_folder.Write($"{folder}/third", "3"), second));
        Disk.Replace(first, second);
        Disk.Link(second, first);
        Disk.FlushFolder(_folder.File(folder));

        Assert.Equal(["1", "1"], [Disk.ReadText(first), Disk.ReadText(second)]);
        Assert.Equal(FileKey.Of(first), FileKey.Of(second));
        Disk.DeleteFolder(_folder.File(folder));
        Assert.Throws<DirectoryNotFoundException>(() => Disk.FlushFolder(_folder.File(folder)));
    }

    [Fact]
    public void Renames_ThatRace_HaveOneWinner()
    {
        for (var round = 0; round < 20; round++)
        {
            var source = _folder.Write($"{round}");
            var (takers, creators) = (0, 0);
            Parallel.For(0, 4, racer =>
            {
                Interlocked.Add(ref creators, Disk.TryMove(_folder.Write($"{round}-new-{racer}"), $"{source}-only") ? 1 : 0);
                var failure = Record.Exception(() => Disk.Replace(source, $"{source}-{racer}"));
                Assert.True(failure is null or FileNotFoundException, failure?.ToString());
                Interlocked.Add(ref takers, failure is null ? 1 : 0);
            });

            Assert.Equal((1, 1), (takers, creators));
        }
    }

    [Fact]
    public void File_ThatIsOpenAndShared_CanBeRenamedAndDeleted()
    {
        using var reader = new StreamReader(Disk.OpenRead(_folder.Write("a", "kept")));

        Disk.Replace(_folder.File("a"), _folder.File("b"));
        Disk.Delete(_folder.File("b"));

        Assert.Equal("kept", reader.ReadToEnd());
    }

    [Fact]
    public async Task Replace_WhileAScannerHoldsTheTarget_WaitsForIt()
    {
        Assert.SkipUnless(Disk.HasWindowsRules, OnlyByTheRules);
        var (source, target) = (_folder.Write("new", "new"), _folder.Write("file", "old"));
        Task replace;
        using (File.OpenRead(target))
        {
            replace = Task.Run(() => Disk.Replace(source, target), Token);
            await Task.WhenAny(replace, Task.Delay(100, Token));
            Assert.Equal("old", Disk.ReadText(target));
        }

        await replace;
        Assert.Equal("new", Disk.ReadText(target));
    }

    [Fact]
    public async Task Changes_OfAFileThatStaysOpen_FailWithTheRemedy()
    {
        Assert.SkipUnless(Disk.HasWindowsRules, OnlyByTheRules);
        var (source, held) = (_folder.Write("new", "new"), _folder.Write("folder/held", "old"));
        using var reader = File.OpenRead(held);
        using var shared = Disk.OpenShared(_folder.Write("other/shared"));
        List<Action> changes = [() => Disk.Replace(source, held), () => Disk.Delete(held), () => Disk.DeleteFolder(_folder.File("folder"))];

        // Wine renames such a folder, though Windows does not.
        if (!OperatingSystem.IsWindows())
            changes.Add(() => Disk.MoveFolder(_folder.File("other"), _folder.File("moved")));

        var failures = await Task.WhenAll(changes.Select(change => Assert.ThrowsAsync<FileInUseException>(() => Task.Run(change, Token))));

        Assert.All(failures, failure => Assert.Contains("Close that program", failure.Message, StringComparison.Ordinal));
        Assert.Equal(["new", "old"], [Disk.ReadText(source), Disk.ReadText(held)]);
    }

    [Fact]
    public void Replace_WithAForbiddenName_IsRefused()
    {
        Assert.SkipUnless(Disk.HasWindowsRules, OnlyByTheRules);

        var failure = Assert.Throws<IOException>(() => Disk.Replace(_folder.Write("a"), _folder.File("ab:c")));

        Assert.Contains(WindowsNames.Rule, failure.Message, StringComparison.Ordinal);
    }

    [Theory]
    [InlineData("created")]
    [InlineData("closed")]
    [InlineData("replaced")]
    public void PrivateFile_IsForItsOwnerOnly(string how)
    {
        var path = Path.Combine(Disk.CreatePrivateFolder(_folder.File("data")), "token");
        if (how == "closed")
            Disk.MakePrivate(_folder.Write("data/token"));
        else
            Disk.CreatePrivate(path).Dispose();

        if (how == "replaced")
        {
            Disk.ReplaceContent(_folder.Write("draft", "new"), path);
            Assert.Equal("new", File.ReadAllText(path));
        }

        if (!OperatingSystem.IsWindows())
        {
            Assert.Equal(UnixFileMode.UserRead | UnixFileMode.UserWrite, File.GetUnixFileMode(path));
            return;
        }

        if (how != "created")
            SkipTest.UnderWine("Wine adds the entries of the parent folder to a list that is changed, even to a protected one.");

        // Wine adds the system's account to every list.
        var accounts = new List<IdentityReference>();
        foreach (FileSystemAccessRule rule in new FileInfo(path).GetAccessControl().GetAccessRules(true, true, typeof(SecurityIdentifier)))
            accounts.Add(rule.IdentityReference);

        accounts.Remove(new SecurityIdentifier(WellKnownSidType.LocalSystemSid, null));
        Assert.Equal([WindowsIdentity.GetCurrent().User!], accounts);
    }

    [Fact]
    public void FileKey_FollowsARename_AndDiffersForTheNextFileOfThatName()
    {
        Assert.SkipWhen(OperatingSystem.IsMacOS(), "On macOS, the key is the creation time.");
        var log = _folder.Write("app.log", "1");
        var key = FileKey.Of(log);

        File.AppendAllText(log, "2");
        Disk.Replace(log, $"{log}.1");
        _folder.Write("app.log", "12");

        Assert.Equal(key, FileKey.Of($"{log}.1"));
        Assert.NotEqual(key, FileKey.Of(log));
        Assert.Equal((true, 2L), (FileStatus.Of(log)!.Value.IsRegular, FileStatus.Of(log)!.Value.Bytes));
    }

    [Fact]
    public void LockedFolder_DeletesTheFoldersOfKilledSilos_AndKeepsThoseInUse()
    {
        string[] left = ["killed/rows", "killed.lock"];
        Array.ForEach(left, name => _folder.Write(name));
        using (var running = new LockedFolder(_folder.Path))
        {
            var rows = _folder.Write(Path.Combine(running.FullName, "rows"));
            using var starting = new LockedFolder(_folder.Path);

            Assert.Equal(new[] { running.FullName, starting.FullName }.Order(), Directory.GetDirectories(_folder.Path).Order());
            Assert.True(File.Exists(rows));
        }

        Assert.Empty(Directory.GetFileSystemEntries(_folder.Path));
    }
}
