using Cluster.Data;
using Cluster.Learning;
using Cluster.Silo;
using Cluster.Silo.Data.Results;
using Cluster.Silo.Files;
using Cluster.Silo.Storage;
using Cluster.Sql;
using Cluster.Streams;
using Microsoft.Extensions.Configuration;
using Microsoft.Extensions.DependencyInjection;

namespace Cluster.Tests.Files;

/// <summary>A stream takes seconds to report a problem, so the paths of one test are tried at the same time.</summary>
public sealed class FileGuardTests(GuardedSilos silos) : IClassFixture<GuardedSilos>
{
    private const string Outside = "outside the folders of Cluster:Files:Folders";
    private const string Own = "the silo's own data";

    private static CancellationToken Token => TestContext.Current.CancellationToken;

    [LongFact]
    public Task Read_BeyondTheFolders_IsRefusedForEveryKindOfWork()
    {
        (string Name, string Reason)[] cases =
        [
            ("outside/x.csv", Outside),
            ("outside/none.csv", Outside),
            ("opener/x.csv", Outside),
            ("open/../outside/x.csv", Outside),
            ("out*/x.csv", Outside),
            ("open/links/file.csv", Outside),
            ("open/links/*.csv", Outside),
            ("open/away/x.csv", Outside),
            ("open/twice.txt", Outside),
            ("open/data/cluster.db", Own),
            ("open/data/cluster.db-wal", Own),
            ("open/data/registers/x.csv", Own),
            ("open/data/files/x.csv", Own),
            ("open/data/*/x.csv", Own),
        ];
        return Task.WhenAll(cases.Select(path => AssertUnreadableAsync(silos.Limited, silos.In(path.Name), path.Reason)));
    }

    [LongestFact]
    public Task Read_OfTheSilosOwnFiles_IsRefusedWithNothingSet()
    {
        string[] cases =
        [
            "free/.cluster/stores.json",
            "free/.clu*/x.csv",
            "free/own/x.csv",
            "free/tls/../.cluster/x.csv",
            "free/spill/x.csv",
            "free/tls/silo.pem",
            "free/tls/issuer.key",
            "free/appsettings.json",
            "/proc/self/status",
        ];
        return Task.WhenAll(cases.Select(name => AssertUnreadableAsync(silos.Unlimited, silos.In(name), Own)));
    }

    [LongestTheory]
    [InlineData(true, "open/*.csv", 2)]
    [InlineData(true, "open/sub", 1)]
    [InlineData(true, "open/data/own.csv", 1)]
    [InlineData(true, "outside/in.csv", 1)]
    [InlineData(false, "free/*.csv", 2)]
    [InlineData(false, "free/tls/own.csv", 1)]
    [InlineData(false, "open/sub/../a.csv", 1)]
    public async Task Read_BesideTheSilosOwnFiles_Works(bool isLimited, string name, long rows)
    {
        var (cluster, path) = (isLimited ? silos.Limited : silos.Unlimited, silos.In(name));

        Assert.Equal(2 * rows, await cluster.Data.ReadText(path).CountAsync(Token));
        Assert.Equal(rows, (await cluster.Learning.ReadAsync(path, cancellationToken: Token)).Rows);
        Assert.Equal([rows], await cluster.Sql.QueryAsync<long>(SqlQuery.FromText($"SELECT count(*) FROM '{path}'"), Token));
    }

    [LongestTheory]
    [InlineData("FROM read_text('.clu' || 'ster/x.csv')")]
    [InlineData("FROM read_blob(['a.csv', 'own/x.csv'])")]
    [InlineData("FROM read_text('own/../.cluster/x.csv')")]
    [InlineData("FROM read_csv('**/x.csv', ignore_errors = true)")]
    [InlineData("FROM read_text('file:///proc/self/status')")]
    [InlineData("FROM '.cluster'")]
    [InlineData("FROM '.cluster/x.csv'")]
    [InlineData("FROM '.cluster/x.xlsx'")]
    [InlineData("FROM '.cluster/stores.json'")]
    [InlineData("FROM 'sp*/x.csv'")]
    [InlineData("FROM 'spill'")]
    public async Task Query_ThatNamesTheSilosFilesInAnotherWay_IsRefused(string text)
    {
        var query = SqlQuery.FromText(text);
        query.Folder = silos.In("free");

        Assert.Contains(Own, (await Assert.ThrowsAsync<SqlFailedException>(() => silos.Unlimited.Sql.QueryAsync(query, Token))).Message);
    }

    [LongTheory]
    [InlineData("free/.cluster/x.csv")]
    [InlineData("free/none.json")]
    public async Task Query_ThatMakesUpAnErrorAboutAFile_DoesNotGetItsLinesCounted(string name)
    {
        var madeUp = $"JSON transform error in file \"{silos.In(name)}\", in line 99: made up";

        var failure = await FailureAsync<SqlFailedException>(silos.Unlimited.Sql.QueryAsync($"SELECT error({madeUp})", Token));

        Assert.EndsWith("record 99: made up", failure);
    }

    [LongFact]
    public async Task Query_OfAFileThatAppearsBesideTheDataFolder_ReadsItUnlessItIsALinkIntoIt()
    {
        var query = SqlQuery.FromText($"SELECT content FROM read_text('{silos.In("free/late*.txt")}')");
        Assert.Empty(await silos.Unlimited.Sql.QueryAsync<string>(query, Token));

        File.WriteAllText(silos.In("free/late.txt"), "late");
        Assert.Equal(["late"], await silos.Unlimited.Sql.QueryAsync<string>(query, Token));

        File.Delete(silos.In("free/late.txt"));
        File.CreateSymbolicLink(silos.In("free/late.txt"), ".cluster/x.csv");
        Assert.Contains(Own, (await Assert.ThrowsAsync<SqlFailedException>(() => silos.Unlimited.Sql.QueryAsync(query, Token))).Message);
    }

    [LongFact]
    public Task Write_BeyondTheWritableFolders_IsRefusedForEveryKindOfWork()
    {
        (string Name, string Reason)[] cases =
        [
            ("outside/x.csv", "Cluster:Files:WritableFolders"),
            ("open/b.csv", "Cluster:Files:WritableFolders"),
            ("open/out/../b.csv", "Cluster:Files:WritableFolders"),
            ("open/out/away/x.csv", "Cluster:Files:WritableFolders"),
            ("open/out/link.txt", "Cluster:Files:WritableFolders"),
            ("open/data/registers/x.csv", Own),
        ];
        return Task.WhenAll(cases.Select(path => AssertUnwritableAsync(path.Name, path.Reason)));
    }

    [LongFact]
    public async Task Write_InAWritableFolder_Works()
    {
        var (input, counts, lines) = (silos.In("open/a.csv"), silos.In("open/data/counts.tsv"), silos.In("open/out/lines.txt"));

        await silos.Limited.Data.WordCountAsync(new WordCountOptions { Paths = [input], Output = counts }, cancellationToken: Token);
        var stream = await silos.Limited.Streams.From(new TextFiles(input)).To(new TextFileOutput(lines)).StartAsync("copy", Token);

        Assert.Contains("n\t1", File.ReadAllText(counts));
        await Eventually.TrueAsync(() => File.Exists(lines) && new FileInfo(lines).Length == 4, "the stream wrote both lines");
        await stream.StopAsync(Token);
    }

    [LongFact]
    public void CheckWrite_WithoutWritableFolders_KeepsToTheFoldersForReading()
    {
        var guard = new FileGuard(new ClusterFilesOptions { Folders = { silos.In("open") } }, []);

        guard.CheckWrite(silos.In("open/new.txt"));
        Assert.Contains(Outside, Assert.Throws<ResultException>(() => guard.CheckWrite(silos.In("outside/new.txt"))).Message);
    }

    [LongTheory]
    [InlineData(true, "stores.json", true)]
    [InlineData(true, "logs/apphost.log", true)]
    [InlineData(true, "jobs/a/Job.dll", true)]
    [InlineData(true, "postgres.password", true)]
    [InlineData(true, "sales.csv", false)]
    [InlineData(false, "registers/silo-1/map.json", true)]
    [InlineData(false, "events/silo-1/a.log", true)]
    [InlineData(false, "grains.db-wal", true)]
    [InlineData(false, "logs/app.log", false)]
    public void ProtectedPaths_OfADataFolderWithAnotherName_AreItsOwnEntries(bool isOfAppHost, string name, bool isClosed)
    {
        using var folder = new TemporaryFolder();
        File.WriteAllText(folder.File(isOfAppHost ? "lock" : "other"), "");
        using var settings = new ConfigurationManager();
        settings.AddInMemoryCollection(new Dictionary<string, string?>
        {
            ["CLUSTER_DATA"] = folder.Path,
            ["Orleans:GrainStorage:Default:ProviderType"] = "Sqlite",
            ["Orleans:GrainStorage:Default:ConnectionString"] = $"Data Source={folder.File("grains.db")}",
        });
        using var services = new ServiceCollection().AddOptions().AddSingleton(new SiloFolders(null, settings)).BuildServiceProvider();
        var guard = new FileGuard(new ClusterFilesOptions(), ProtectedPaths.Of(services, settings));

        Assert.Equal(isClosed, Record.Exception(() => guard.CheckRead(folder.File(name))) is InputException);
    }

    private async Task AssertUnwritableAsync(string name, string reason)
    {
        var (cluster, input, output) = (silos.Limited, silos.In("open/a.csv"), silos.In(name));
        var before = File.ReadAllText(output);
        var count = new WordCountOptions { Paths = [input], Output = output };

        Assert.Contains(reason, (await cluster.Data.CheckAsync(count, Token))?.Message);
        Assert.Contains(reason, await FailureAsync<JobFailedException>(cluster.Data.WordCountAsync(count, cancellationToken: Token)));
        Assert.Contains(reason, await FailureAsync<JobFailedException>(cluster.Data.ReadText(input).WriteJsonAsync(output, Token)));
        Assert.Contains(reason, await ProblemAsync(cluster.Streams.From(new TextFiles(input)).To(new TextFileOutput(output))));
        Assert.Equal(before, File.ReadAllText(output));
    }

    private static async Task AssertUnreadableAsync(ClusterClient cluster, string path, string reason)
    {
        string[] failures =
        [
            await FailureAsync<JobFailedException>(cluster.Data.WordCountAsync(new() { Paths = [path] }, cancellationToken: Token)),
            await FailureAsync<JobFailedException>(cluster.Data.ReadText(path).ToListAsync(Token)),
            await FailureAsync<LearningFailedException>(cluster.Learning.ReadAsync(path, cancellationToken: Token)),
            await FailureAsync<SqlFailedException>(cluster.Sql.QueryAsync($"FROM read_text({path})", Token)),
            await FailureAsync<SqlFailedException>(cluster.Sql.QueryAsync(SqlQuery.FromText($"FROM read_csv('{path}')"), Token)),
            await ProblemAsync(cluster.Streams.From(new TextFiles(path)).CountByKey().ToView($"view_{Guid.NewGuid():N}")),
        ];

        Assert.All(failures, failure => Assert.True(failure.Contains(reason, StringComparison.Ordinal), $"{path}: {failure}"));
        Assert.All(failures, failure => Assert.DoesNotContain(GuardedSilos.Secret, failure));
    }

    private static async Task<string> FailureAsync<T>(Task work)
        where T : Exception => (await Assert.ThrowsAsync<T>(() => work)).Message;

    private static async Task<string> ProblemAsync(StreamOutputs outputs)
    {
        var stream = await outputs.StartAsync($"stream-{Guid.NewGuid():N}", Token);
        var status = await Eventually.GivesAsync(() => stream.GetStatusAsync(Token), seen => seen.Problem is not null || seen.Epoch > 1);
        await stream.StopAsync(Token);
        return status.Problem ?? "The stream runs.";
    }
}
