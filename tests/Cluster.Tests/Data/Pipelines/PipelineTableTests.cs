using Cluster.Cli.Json;
using Cluster.Data;
using Cluster.Silo.Data.Messages;
using Cluster.Tests.Hosting;
using Cluster.Tests.Security;
using Orleans.Hosting;
using Orleans.TestingHost;

namespace Cluster.Tests.Data;

/// <summary>Pipelines that read and write tables. Cluster.Referees checks the files with other engines.</summary>
[Collection(nameof(DataCluster))]
public sealed class PipelineTableTests(DataCluster cluster) : IDisposable
{
    private readonly TemporaryFolder _folder = new();
    private readonly string _table = $"t{Guid.NewGuid():N}";

    private static CancellationToken Token => TestContext.Current.CancellationToken;

    public void Dispose() => _folder.Dispose();

    [Fact]
    public async Task Table_CreatedAppendedAndReplaced_HasOneVersionForEachJob()
    {
        var created = await Items(0, 50).WriteTableAsync(_table, partitionBy: ["Shelf"], cancellationToken: Token);

        // Map tasks and the reduce tasks of two shuffles all write files here.
        var appended = await WriteAsync(
            Items(50, 10).Concat(Items(60, 10).Distinct()).Concat(Items(70, 99).Take(10)), TableWriteMode.Append);
        var replaced = await WriteAsync(cluster.Data.ReadTable<Item>(_table).Where(item => item.Id >= 75), TableWriteMode.Replace);

        Assert.Equal(
            [(0L, 50L), (1, 30), (2, 5)], new[] { created, appended, replaced }.Select(job => (job.TableVersion ?? -1, job.Total)));
        Assert.Equal(2, JobResultDocument.From(replaced).TableVersion);
        Assert.Equal(Range(75, 5), await ReadAsync());
        Assert.Equal(
            Range(0, 50).Concat(Range(0, 80)).OrderBy(item => item.Id),
            await cluster.Data.ReadTable<Item>(_table, 0).Concat(cluster.Data.ReadTable<Item>(_table, 1)).OrderBy(item => item.Id)
                .ToListAsync(Token));
    }

    [Fact]
    public async Task Table_WithoutRows_HasColumns_AndIsAnEmptySource()
    {
        await WriteAsync(Items(0, 0), TableWriteMode.Append);

        Assert.Empty(await ReadAsync());
        Assert.Equal(0, await cluster.Data.ReadTable<Item>(_table).CountAsync(Token));
        await FailsAsync("no column for Color. Its columns are: Id, Shelf", cluster.Data.ReadTable<Other>(_table).CountAsync(Token));
    }

    [LongFact]
    public async Task Job_ThatDoesNotFitTheTable_FailsByName_AndChangesNothing()
    {
        await FailsAsync(_table, ReadAsync());
        await FailsAsync("Aisle", Items(0, 4).WriteTableAsync(_table, partitionBy: ["Aisle"], cancellationToken: Token));
        await FailsAsync("../up", Items(0, 4).WriteTableAsync("../up", cancellationToken: Token));
        await Items(0, 4).WriteTableAsync(_table, partitionBy: ["Shelf"], cancellationToken: Token);

        await FailsAsync("already exists", WriteAsync(Items(4, 4), TableWriteMode.Create));
        await FailsAsync("no column for Color", WriteAsync(Items(4, 4).Select(_ => new Other("red")), TableWriteMode.Append));
        await FailsAsync("partitioned by (Shelf)", Items(4, 4).WriteTableAsync(_table, TableWriteMode.Append, ["Id"], Token));
        await FailsAsync("DivideByZero", WriteAsync(Items(0, 50).Distinct().Where(item => 1 / item.Id >= 0), TableWriteMode.Replace));
        await FailsAsync("'Shelf', the value is missing", cluster.Data.ReadTable<Shelved>(_table).CountAsync(Token));
        await FailsAsync("version 1", cluster.Data.ReadTable<Item>(_table, 1).CountAsync(Token));
        Assert.Equal(Range(0, 4), await ReadAsync());
    }

    [LongFact]
    public async Task FolderOrGlob_WithOldFilesOfATable_IsRefused()
    {
        await Items(1, 2).WriteTableAsync(_table, partitionBy: ["Shelf"], cancellationToken: Token);
        await WriteAsync(Items(4, 2), TableWriteMode.Append);
        var log = Directory.GetDirectories(Path.Combine(cluster.StoreFolder, "tables", _table), "_delta_log", SearchOption.AllDirectories);
        var local = Path.GetDirectoryName(log.Single())!;
        var file = Path.GetRelativePath(local, Directory.GetFiles(local, "*.parquet", SearchOption.AllDirectories)[0]);
        Assert.Equal(4, await cluster.Data.ReadParquet<Item>(local).CountAsync(Token));

        await Items(7, 2).WriteTableAsync(_table, TableWriteMode.Replace, ["Shelf"], Token);

        foreach (var table in new[] { local, $"store://main/{Path.GetRelativePath(cluster.StoreFolder, local)}" })
        {
            await Assert.AllAsync(
                [table, $"{table}/*/*.parquet", $"{table}/Shelf=1", $"{table}*/**"],
                path => FailsAsync($"the Delta table {table},", cluster.Data.ReadParquet<Item>(path).CountAsync(Token)));
            await FailsAsync("Read the table by name", cluster.Data.WordCountAsync(new() { Paths = [table] }, null, Token));
            Assert.Equal(1, await cluster.Data.ReadParquet<Item>($"{table}/{file}").CountAsync(Token));
            Assert.NotEqual(0, await cluster.Data.ReadText($"{table}/_delta_log").CountAsync(Token));
        }
    }

    [LongFact]
    public async Task Replace_WhileAnotherJobAppends_Fails_AndKeepsTheAppendedRows()
    {
        await WriteAsync(Items(0, 1), TableWriteMode.Create);
        var gate = _folder.File("gate");
        var replacing = WriteAsync(cluster.Data.ReadTable<Item>(_table).Where(_ => Pass(gate)), TableWriteMode.Replace);
        await Eventually.TrueAsync(() => File.Exists(gate), "the job reads the table");

        await WriteAsync(Items(1, 1), TableWriteMode.Append);
        File.Delete(gate);

        await FailsAsync("changed by another writer", replacing);
        Assert.Equal(Range(0, 2), await ReadAsync());
    }

    [LongestTheory]
    [InlineData(false)]
    [InlineData(true)]
    public async Task Append_WhoseSiloLosesAllTasksAfterTheCommit_SucceedsOnce(bool repeatFails)
    {
        var input = _folder.Write("input.txt", "1");
        var losses = 0;
        var builder = new InProcessTestClusterBuilder(1);
        builder.ConfigureSilo((_, silo) => silo.WithSmallCaches().AddMemoryGrainStorage("Default").AddClusterData()
            .AddClusterStore("main", store => store.Url = _folder.File("store")).AddIncomingGrainCallFilter(LoseAsync));
        await using var silos = builder.Build();
        await silos.DeployAsync();
        var data = new ClusterClient(silos.Client).Data;

        var result = await WriteAsync(data.ReadText(input).SelectMany(_ => Range(0, 9)), TableWriteMode.Append);

        Assert.Equal((1, 9L, (long?)0), (losses, result.Total, result.TableVersion));
        Assert.Equal(9, await data.ReadTable<Item>(_table).CountAsync(Token));

        async Task LoseAsync(IIncomingGrainCallContext call)
        {
            await call.Invoke();
            if (losses == 0 && call.Grain is IPartitionHost host && call.Result is HostReport report
                && report.Tasks.Any(task => task.Result?.TableVersion is not null))
            {
                losses++;
                await host.CloseAsync((string)call.Request.GetArgument(0)!, long.MaxValue, null);
                call.Result = new HostReport(Standing.Unknown, 0, [], 0);
                if (repeatFails)
                    File.Delete(input);
            }
        }
    }

    [LongFact]
    public async Task Write_ByAProgramThatIsNoDeveloper_NeedsARuleForTheTable()
    {
        using var certificates = new TestCertificates();
        await using var silos = new EmbeddedCluster();
        await silos.StartSiloAsync("one", settings: new(certificates.Issue("silo"))
        {
            ["Cluster:Stores:main:Url"] = _folder.File("store"),
            ["Cluster:Access:billing"] = "jobs, files:main/tables/bills/*",
        });
        var billing = await silos.StartClientAsync(settings: certificates.Issue("billing"));
        var lines = billing.Data.ReadText(_folder.Write("input.txt", "a"));

        var refusal = await Assert.ThrowsAsync<AccessDeniedException>(() => lines.WriteTableAsync("orders", cancellationToken: Token));

        Assert.Contains("the role developer or the rule files:main/tables/orders/*", refusal.Message, StringComparison.Ordinal);
        Assert.Equal(1, (await lines.WriteTableAsync("Bills", cancellationToken: Token)).Total);
    }

    private static bool Pass(string gate)
    {
        File.WriteAllText(gate, "");
        return SpinWait.SpinUntil(() => !File.Exists(gate), TimeSpan.FromMinutes(3));
    }

    private static IEnumerable<Item> Range(int start, int count) =>
        Enumerable.Range(start, count).Select(id => new Item(id, id % 3 == 0 ? null : id % 3));

    private static async Task FailsAsync(string reason, Task job) =>
        Assert.Contains(reason, (await Assert.ThrowsAsync<JobFailedException>(() => job)).Message, StringComparison.OrdinalIgnoreCase);

    private Dataset<Item> Items(int start, int count) =>
        cluster.Data.ReadText(_folder.Write($"{Guid.NewGuid()}.txt", "1")).SelectMany(_ => Range(start, count));

    private Task<JobResult> WriteAsync<T>(Dataset<T> items, TableWriteMode mode) => items.WriteTableAsync(_table, mode, null, Token);

    private Task<IReadOnlyList<Item>> ReadAsync() => cluster.Data.ReadTable<Item>(_table).OrderBy(item => item.Id).ToListAsync(Token);

    public sealed record Item(int Id, int? Shelf);

    public sealed record Shelved(int Shelf);

    public sealed record Other(string Color);
}
