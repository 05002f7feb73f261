using System.Text.Json;
using Cluster.Shared;
using Cluster.Silo.Sql.Statements;
using Cluster.Silo.Streams.Outputs;
using Cluster.Silo.Tables;
using Cluster.Sql;
using Cluster.Streams;
using Cluster.Streams.Pipelines;
using Cluster.Tests.Streams.Statements;
using Microsoft.Extensions.Time.Testing;

namespace Cluster.Tests.Tables;

/// <summary>Changes a keyed table that writes deletion vectors, and a dictionary in the same way.</summary>
[Collection(nameof(TableSilos))]
public sealed class DeletionVectorTests(TableSilos silos) : TableTest
{
    private readonly Dictionary<long, Sale> _rows = [];
    private readonly Random _random = new(1);
    private readonly FakeTimeProvider _time = new(DateTimeOffset.UtcNow);
    private long _epoch;

    private ClusterSql Sql => silos.Client.Sql;

    private KeyedTables Keyed => silos.Create<KeyedTables>(_time);

    /// <summary>The product changes if a value moves to another row.</summary>
    private string Expected => $"{_rows.Count},{_rows.Keys.Sum()},{_rows.Values.Sum(row => row.Id * row.N)}";

    [LongFact]
    public async Task Bitmap_WithEachKindOfContainer_IsReadByCRoaring()
    {
        await Python.SkipWithoutAsync("pyroaring");
        var rows = new DeletedRows();
        long[] added =
            [(1L << 32) + 5, .. Enumerable.Sequence(65_536L, 69_631, 1), .. Enumerable.Sequence(131_072L, 135_168, 1), 0, 0, 65_535];
        Array.ForEach(added, rows.Add);

        var read = await Python.RunAsync(
            "import base64, pyroaring, sys; print(list(pyroaring.BitMap64.deserialize(base64.b64decode(sys.argv[1])[4:])))",
            Convert.ToBase64String(rows.ToBytes()));

        Assert.Equal(added.Distinct().Order(), read.Deserialize<long[]>());
        Assert.Equal(added.Distinct().Order(), new DeletedRows(rows.ToBytes()).InOrder());
    }

    [LongFact]
    public async Task Versions_KeepTheirFiles_AndHaveTheSameRowsInOtherReaders()
    {
        await CreateAsync(rows: 6000, "PARTITIONED BY (Shop)");
        var (first, expected) = (await silos.ReadAsync(Name), new Dictionary<long, string>());
        foreach (var changes in (int[])[1, 3000, 50])
        {
            await ChangeAsync(changes);
            expected[(await silos.ReadAsync(Name)).Version] = Expected;
        }

        var last = await silos.ReadAsync(Name);
        await silos.Get<DeltaTables>().CheckpointAsync(last, Token);
        var loaded = await silos.Create<DeltaTables>().ReadAsync(last.Location, null, Token);

        Assert.All(first.Files, file => Assert.NotNull(loaded.State.Files[file.Path].Add.DeletionVector));
        Assert.Equal(_rows.Count, loaded.Rows);
        Assert.Equivalent(last.State.Tombstones.Keys, loaded.State.Tombstones.Keys, strict: true);
        foreach (var (version, summary) in expected)
            Assert.Equal(summary, await SummaryAsync($"AT (VERSION => {version})"));

        await Python.SkipWithoutAsync("deltalake");
        var others = await DeltaLakeTests.RunRefereeAsync(silos, Name, "sums", expected.Keys);
        Assert.Equal(expected.Values, others.Deserialize<string[]>());
    }

    [LongestTheory]
    [InlineData(false)]
    [InlineData(true)]
    public async Task Deltalake_CannotVacuumCompactOrDelete_ButStillReads(bool isOfEarlierRelease)
    {
        await Python.SkipWithoutAsync("deltalake");
        await CreateAsync(rows: 300);
        if (isOfEarlierRelease)
        {
            await silos.Get<TableWrites>().EnableDeletionVectorsAsync(await Keyed.FindAsync(Name, Token), Token);
            LogAction[] unguarded = [new() { Protocol = TableSubset.WithFeature(null, TableSubset.Vectors) }];
            await silos.Get<DeltaTables>().CommitAsync((await silos.ReadAsync(Name)).Log, _ => unguarded, Token);
        }

        await ChangeAsync(9);
        var version = (await silos.ReadAsync(Name)).Version;

        var errors = (await DeltaLakeTests.RunRefereeAsync(silos, Name, "refusals")).Deserialize<string[]>()!;

        Assert.Equal([true, true, true], errors.Select(error => error.Contains(TableSubset.VectorGuard, StringComparison.Ordinal)));
        Assert.Equal(Expected, await SummaryAsync());
        Assert.Equal([Expected], (await DeltaLakeTests.RunRefereeAsync(silos, Name, "sums", new[] { version })).Deserialize<string[]>()!);
    }

    [LongestFact]
    public async Task Merge_WhileRowsAreMarked_MarksThemInTheNewFile()
    {
        await CreateAsync(rows: 400_000);
        await ChangeAsync(30_000);
        var (table, merger) = (await silos.ReadAsync(Name), silos.Get<TableStatements>().MergerFor(StatementAttempt.OfSilo()));

        var (removed, added) = await silos.Get<TableMaintenance>().MergeAsync(
            table, [[.. table.Files.Reverse()]],
            async (read, files, token) =>
            {
                await ChangeAsync(30_000);
                return await merger(read, files, token);
            },
            turn: null, Token);

        Assert.Equal(table.Files.Count, removed);
        Assert.NotNull(Assert.Single(added).Deleted);
        Assert.Equal(Expected, await SummaryAsync());
        await Python.SkipWithoutAsync("deltalake");
        Assert.Equal(Expected, $"{await DeltaLakeTests.RunRefereeAsync(silos, Name, "sums_in_polars")}");
    }

    [LongTheory]
    [InlineData("OPTIMIZE {0}")]
    [InlineData("DELETE FROM {0} WHERE Id = 2")]
    public async Task Epoch_WhoseFileIsReplacedMeanwhile_RunsAgain(string statement)
    {
        await CreateAsync(rows: 10);
        await PublishAsync([new(3, 7, "a")], []);
        var runs = 0;

        await Keyed.PublishAsync(Name, new("other", 1), async run =>
        {
            await DeleteAsync(run, 1, 2);
            if (++runs == 1)
                await Sql.RunAsync(statement.Replace("{0}", Name, StringComparison.Ordinal));
        }, Token);

        Assert.Equal((2, Expected), (runs, await SummaryAsync()));
    }

    [LongFact]
    public async Task Statements_LeaveMarkedRowsDeleted_AndRestoreBringsThemBack()
    {
        await CreateAsync(rows: 100);
        await PublishAsync([], [1, 2]);
        var (version, before) = ((await silos.ReadAsync(Name)).Version, Expected);
        await PublishAsync([], [3]);

        await Sql.RunAsync($"RESTORE {Name} TO VERSION {version}");
        Assert.Equal(before, await SummaryAsync());
        Assert.StartsWith("Updated 3 rows", await Sql.RunAsync($"UPDATE {Name} SET N = 0 WHERE Id < 5"), StringComparison.Ordinal);
        Assert.Equal("0,0; 3,0; 4,0", await Sql.TextAsync($"SELECT Id, N FROM {Name} WHERE Id < 5"));
        await PublishAsync([], [4]);
        Assert.StartsWith("Deleted 97 rows", await Sql.RunAsync($"DELETE FROM {Name} WHERE Id >= 0"), StringComparison.Ordinal);

        await Sql.RunAsync($"DROP TABLE {Name}");
        Assert.Empty(FilesOf("*"));
    }

    [LongFact]
    public async Task StagedVersion_HidesItsVectors_UntilItEnds()
    {
        await CreateAsync(rows: 100);
        await PublishAsync([], [1]);
        var before = Expected;

        await StageAsync(2, stages: true);
        await StageAsync(3, stages: true);
        var vacuum = await Sql.ExecuteAsync(SqlQuery.FromText($"VACUUM {Name} RETAIN 0 HOURS"), Token);
        Assert.Contains("still hold deleted rows", Assert.Single(vacuum.Warnings), StringComparison.Ordinal);
        Assert.Equal(before, await SummaryAsync());
        await StageAsync(4, stages: false);

        Assert.Equal(Expected, await SummaryAsync());
        Assert.Equal(4, Assert.Single((await silos.ReadAsync(Name)).Files).Deleted!.Cardinality);
    }

    [LongTheory]
    [InlineData(true)]
    [InlineData(false)]
    public async Task MarkedValue_AfterAVacuum_IsInNoFile(bool isAtOnce)
    {
        await CreateAsync(rows: 10);
        await PublishAsync([new(1, 1, ErasureTests.Secret), new(2, 2, "a"), new(3, 3, "a")], []);
        await StageAsync(2, stages: true);
        await silos.Get<DeltaTables>().CheckpointAsync(await silos.ReadAsync(Name), Token);
        await StageAsync(4, stages: false);
        await PublishAsync([new(1, 1, "nobody")], []);

        // A data file, a checkpoint and four commits, of which one lists the staged files.
        Assert.Equal(6, (await ErasureTests.FilesWithTheSecretAsync(silos.UrlOf(Name))).Count);
        var vacuum = await Sql.ExecuteAsync(SqlQuery.FromText($"VACUUM {Name} {(isAtOnce ? "RETAIN 0 HOURS" : "")}"), Token);
        if (!isAtOnce)
            await silos.Create<TableMaintenance>(new FakeTimeProvider(DateTimeOffset.UtcNow.AddDays(8))).VacuumAsync(Name, null, Token);

        Assert.Equal(isAtOnce ? [] : [true], vacuum.Warnings.Select(warning => warning.Contains("vacuum again", StringComparison.Ordinal)));
        Assert.Empty(await ErasureTests.FilesWithTheSecretAsync(silos.UrlOf(Name)));
        Assert.Empty(FilesOf("*.bin"));
        Assert.Equal(Expected, await SummaryAsync());
    }

    [LongFact]
    public async Task Purge_WhoseFileIsMergedWithItsMarkedRow_RewritesTheMergedFile()
    {
        await CreateAsync(rows: 10);
        await PublishAsync([], [1]);
        var (earlier, maintenance) = (await silos.ReadAsync(Name), silos.Get<TableMaintenance>());
        var merger = silos.Get<TableStatements>().MergerFor(StatementAttempt.OfSilo());
        await PublishAsync([], [2]);

        // Only the first of these merges finds its file.
        var purge = await maintenance.PurgeAsync(
            Name,
            async (table, files, token) =>
            {
                await maintenance.MergeAsync(earlier, [earlier.Files], merger, turn: null, token);
                return await merger(table, files, token);
            },
            Token);

        Assert.Equal((1, true), purge);
        Assert.Equal(8, Assert.Single((await silos.ReadAsync(Name)).Files).Rows);
        Assert.Equal(3, FilesOf("*.parquet").Length);
    }

    [LongFact]
    public async Task Upkeep_RewritesSparseAndOldFiles_AndDeletesOnlyUnusedVectors()
    {
        await CreateAsync(rows: 300, "PARTITIONED BY (Shop)");
        await PublishAsync([], [0, .. Enumerable.Sequence(1L, 90, 3)]);

        var table = await KeepUpAsync(table => table.Files.Count(file => file.Deleted is not null) == 1);
        Assert.Equal("s0", table.Files.Single(file => file.Deleted is not null).PartitionValues["Shop"]);

        // The file of vectors has an expired removal, and is still in use.
        _time.Advance(TimeSpan.FromDays(8));
        await silos.Create<TableMaintenance>(_time).VacuumAsync(Name, TimeSpan.Zero, Token);
        await KeepUpAsync(table => table.Files.All(file => file.Deleted is null));
        await KeepUpAsync(_ => FilesOf("*.bin").Length == 0);
        Assert.Equal(Expected, await SummaryAsync());
    }

    private async Task<TableSnapshot> KeepUpAsync(Func<TableSnapshot, bool> isDone)
    {
        // Upkeep begins after ten commits.
        while ((await silos.ReadAsync(Name)).Version < 10)
            await Keyed.PublishAsync(Name, new("other", ++_epoch), _ => Task.CompletedTask, Token);

        await using var upkeep = Keyed.NewUpkeep();
        upkeep.Start(await Keyed.FindAsync(Name, Token), await silos.ReadAsync(Name));
        return await Eventually.GivesAsync(() => silos.ReadAsync(Name), isDone);
    }

    private string[] FilesOf(string pattern) =>
        Directory.Exists(silos.UrlOf(Name)) ? Directory.GetFiles(silos.UrlOf(Name), pattern, SearchOption.AllDirectories) : [];

    private Task<string> SummaryAsync(string at = "") => Sql.TextAsync($"SELECT count(*), sum(Id), sum(Id * N) FROM {Name} {at}");

    private async Task CreateAsync(int rows, string partitions = "")
    {
        await Sql.RunAsync($"CREATE TABLE {Name} {partitions} AS SELECT i AS Id, i % 7 AS N, 's' || i % 3 AS Shop FROM range({rows}) t(i)");
        for (var id = 0; id < rows; id++)
            _rows[id] = new(id, id % 7, $"s{id % 3}");
    }

    private Task ChangeAsync(int count)
    {
        var ids = _rows.Keys.ToArray();
        _random.Shuffle(ids);
        return PublishAsync([.. ids[..count].Select(id => new Sale(id, _random.Next(1000), $"s{_random.Next(3)}"))], ids[^(count / 3)..]);
    }

    private async Task PublishAsync(Sale[] rows, long[] removed)
    {
        await using var sink = silos.Create<TableSink<Sale>>(
            new KeyedTableOutput<Sale>(Name, ["Id"]) { DeletionVectors = true }, new StreamOutput(Name, 0));
        await sink.LastPublishedAsync(Token);
        await sink.PublishAsync(++_epoch, rows, [.. removed.Select(id => _rows[id])], Token);
        Array.ForEach(removed, id => _rows.Remove(id));
        Array.ForEach(rows, row => _rows[row.Id] = row);
    }

    private Task StageAsync(long deleted, bool stages) => Keyed.PublishAsync(
        Name, new("other", deleted), run => StagedFiles.ChangeAsync(run, stages, staged => DeleteAsync(staged, deleted), Token), Token);

    private Task DeleteAsync(ChangeRun run, params long[] ids)
    {
        Array.ForEach(ids, id => _rows.Remove(id));
        return Keyed.DeleteAsync(run, [run.Target.Table.Schema.Find("Id")!], [.. ids.Select(id => TextValues.Prepend(id, []))], Token);
    }

    internal sealed record Sale(long Id, long N, string Shop);
}
