using Cluster.Silo.Tables;

namespace Cluster.Tests.Tables;

[Collection(nameof(TableSilos))]
public sealed class TableCommitTests(TableSilos silos) : TableTest
{
    [Fact]
    public async Task Append_RacingAndRepeatedOnTwoSilos_CommitsEachOnce()
    {
        var writes = await Task.WhenAll(Enumerable.Range(0, 8).Select(id => silos.PrepareAsync(Name, WriteMode.Append, [id])));

        var commits = await Task.WhenAll(writes.Select(write => Task.WhenAll(silos.CommitAsync(write), silos.CommitAsync(write, 1))));

        Assert.All(commits, twice => Assert.Equal(twice[0], twice[1]));
        Assert.Equal(Enumerable.Range(0, 8), commits.Select(twice => (int)twice[0].Version).Order());
        Assert.Equal(8, (await silos.ReadAsync(Name.ToUpperInvariant())).Rows);
    }

    [Fact]
    public async Task Begin_AfterACommitThatDidNotNameTheTable_FindsAndNamesIt()
    {
        var first = await silos.PrepareAsync(Name, WriteMode.Create, [1, 2]);

        // A write to a supposedly existing table skips the catalog update. This simulates a crash right after the commit.
        await silos.CommitAsync(first with { Write = first.Write with { ReadVersion = 0 } });
        Assert.Null(await silos.Catalog.FindAsync(Name, Token));
        var again = await silos.Get<TableWrites>(1).BeginAsync(Name, WriteMode.Create, first.Write.OperationId, null, Token);

        Assert.Equal(new TableCommit(0, 2), again.Earlier);
        Assert.Equal(2, (await silos.ReadAsync(Name)).Rows);
    }

    [Fact]
    public async Task Commit_AfterAConflictingOne_FailsWithoutEffect()
    {
        var create = await silos.PrepareAsync(Name, WriteMode.Create, [1]);
        await silos.WriteAsync(Name, WriteMode.Create, [1]);
        var append = await silos.PrepareAsync(Name, WriteMode.Append, [2]);
        var replace = await silos.PrepareAsync(Name, WriteMode.Replace, [3]);
        await silos.WriteAsync(Name, WriteMode.Replace, ["a", "b"]);

        await AssertRefusedAsync("already exists", () => silos.CommitAsync(create));
        await AssertRefusedAsync("other columns", () => silos.CommitAsync(append));
        await AssertRefusedAsync("another writer", () => silos.CommitAsync(replace));
        await AssertRefusedAsync("no version 2", () => silos.ReadAsync(Name, 2));
        Assert.Equal(1, (await silos.ReadAsync(Name, 0)).Rows);
        Assert.Equal(2, (await silos.ReadAsync(Name)).Rows);
    }

    [Fact]
    public async Task Drop_RepeatedAfterANewCreate_LeavesTheNewTable()
    {
        var drop = TableSilos.NewId();
        await silos.WriteAsync(Name, WriteMode.Create, [new Visit(1)], "Shop");
        var late = await silos.PrepareAsync(Name, WriteMode.Append, [new Visit(2)]);
        await File.WriteAllTextAsync($"{silos.UrlOf(Name)}/notes.txt", "mine", Token);
        Assert.True(await silos.Catalog.DropAsync(Name, isView: false, drop, Token));
        await silos.WriteAsync(Name, WriteMode.Create, [new Visit(3)], "Shop");

        Assert.True(await silos.Catalog.DropAsync(Name, isView: false, drop, Token));

        await AssertRefusedAsync("was dropped", () => silos.CommitAsync(late));
        Assert.Equal(["notes.txt"], Directory.GetFiles(silos.UrlOf(Name), "*", SearchOption.AllDirectories).Select(Path.GetFileName));
        var table = await silos.ReadAsync(Name);
        Assert.Single(await table.LocateAsync(table.Files, Token));
    }

    [Fact]
    public async Task Catalog_ChangedOnTwoSilosAtOnce_LosesNothing()
    {
        string[] names = [.. Enumerable.Range(0, 10).Select(i => $"{Name}_{i}")];

        await Task.WhenAll(names.Select((name, i) =>
            silos.Get<TableCatalog>(i).CreateViewAsync(new(name, null, "SELECT 1", false), replace: false, name, Token)));

        Assert.Equal(names, (await silos.Catalog.ListAsync(Token)).Select(entry => entry.Name).Intersect(names));
        await AssertRefusedAsync("DROP VIEW", () => silos.Catalog.DropAsync(names[0], isView: false, Name, Token));
        await AssertRefusedAsync("already exists", () => silos.WriteAsync(names[0], WriteMode.Replace, [1]));
        await AssertRefusedAsync("cannot name", () => silos.WriteAsync("../up", WriteMode.Create, [1]));
    }

    [Fact]
    public async Task Create_InAFolderWithOtherFiles_DoesNotTakeIt()
    {
        await File.WriteAllTextAsync($"{Directory.CreateDirectory(silos.UrlOf(Name))}/mine.parquet", "mine", Token);

        await AssertRefusedAsync(
            "has files", () => silos.Get<TableWrites>().BeginAsync(Name, WriteMode.Create, Name, TableWrites.ManagedRoot + Name, Token));
        await silos.WriteAsync(Name, WriteMode.Create, [1]);

        Assert.Equal($"{TableWrites.ManagedRoot}{Name}-2", (await silos.ReadAsync(Name)).Location);
    }
}
