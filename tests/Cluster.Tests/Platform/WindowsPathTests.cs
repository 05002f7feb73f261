using Cluster.Data;
using Cluster.Files;
using Cluster.Silo;
using Cluster.Sql;
using Cluster.Tests.Sql;
using Microsoft.Extensions.Configuration;
using Microsoft.Extensions.DependencyInjection;
using Microsoft.Extensions.Hosting;

namespace Cluster.Tests.Platform;

/// <summary>Paths as Windows users type them. In the cases, @ stands for a folder with a drive, and ~ for the same in lower case.</summary>
public sealed class WindowsPathTests(WindowsPathTests.Silo silo) : IClassFixture<WindowsPathTests.Silo>
{
    private const string Outside = "outside the folders of Cluster:Files:Folders";
    private const string Own = "the silo's own data";

    private static readonly string Deep = string.Join('\\', Enumerable.Repeat(new string('d', 60), 5));

    private static CancellationToken Token => TestContext.Current.CancellationToken;

    [LongTheory]
    [InlineData(@"@\My Data\a.csv", 1)]
    [InlineData(@"~\MY DATA\A.CSV", 1)]
    [InlineData(@"@/My Data/*.csv", 2)]
    [InlineData(@"~\my data\*.Csv", 2)]
    [InlineData(@"@\My Data\nüs\..\a.csv", 1)]
    [InlineData(@"@\My Data\nüs", 1)]
    [InlineData(@"@\My Data\DEEP\d.csv", 1)]
    [InlineData(@"@\My Data\d*\**\*.csv", 1)]
    public async Task Path_InAnySpelling_IsRead(string typed, long rows)
    {
        var path = Expand(typed);

        Assert.Equal(2 * rows, await silo.Client.Data.ReadText(path).CountAsync(Token));
        Assert.Equal([rows], await silo.Client.Sql.QueryAsync<long>(SqlQuery.FromText($"SELECT count(*) FROM '{path}'"), Token));
    }

    [LongTheory]
    [InlineData(@"@\outside\x.csv", Outside)]
    [InlineData(@"~\OUTSIDE\X.CSV", Outside)]
    [InlineData(@"@/My Data\..\outside/x.csv", Outside)]
    [InlineData(@"\\.\@\outside\x.csv", Outside)]
    [InlineData(@"~\my data\.CLUSTER\x.csv", Own)]
    [InlineData(@"@\My Data\.cluster.\x.csv", Own)]
    [InlineData(@"\\.\@\My Data\.cluster\x.csv", Own)]
    [InlineData(@"@\My Data\.cluster\x.csv::$DATA", "may not be read")]
    public async Task Path_ThatIsNotAllowed_IsRefusedInAnySpelling(string typed, string reason)
    {
        var path = Expand(typed);

        var job = await Assert.ThrowsAsync<JobFailedException>(() => silo.Client.Data.ReadText(path).CountAsync(Token));
        var query = await Assert.ThrowsAsync<SqlFailedException>(() => silo.Client.Sql.QueryAsync($"FROM read_text({path})", Token));

        Assert.All([job.Message, query.Message], message => Assert.True(message.Contains(reason, StringComparison.Ordinal), message));
    }

    [LongFact]
    public async Task Path_WithoutADrive_IsRefused()
    {
        var path = Expand(@"@\outside\x.csv")[2..].Replace('\\', '/');

        var failure = await Assert.ThrowsAsync<JobFailedException>(() => silo.Client.Data.ReadText(path).CountAsync(Token));
        var output = await Assert.ThrowsAsync<JobFailedException>(() =>
            silo.Client.Data.WordCountAsync(new() { Paths = [Expand(@"@\My Data\a.csv")], Output = path }, cancellationToken: Token));

        Assert.Contains("begins with a drive", failure.Message, StringComparison.Ordinal);
        Assert.Contains("Give an absolute path", output.Message, StringComparison.Ordinal);
    }

    [LongFact]
    public async Task Query_WithRelativePaths_ReadsAndWrites_AndLeavesItsFolderFree()
    {
        var folder = Directory.CreateDirectory(Expand(@"@\My Data\nüs\current")).FullName;

        await RunAsync(@"COPY (FROM '..\c.csv' JOIN '..\..\DEEP\d.csv' USING (n)) TO '.\out put.json'".Replace("DEEP", Deep), folder);

        Assert.Equal("{\"n\":1}", (await File.ReadAllTextAsync(Path.Combine(folder, "out put.json"), Token)).Trim());
        Disk.DeleteFolder(folder);
    }

    [LongTheory]
    [InlineData(@"CREATE TABLE t AS FROM read_csv('@\My Data\*.csv', columns = {n: 'INT'})", @"would skip @\My Data\B.CSV")]
    [InlineData(@"COPY (SELECT 1) TO '@\My Data\a.csv:hidden.csv'", "a stream within a file")]
    [InlineData("COPY (SELECT 1) TO 'store://main/a:b.csv'", "Windows forbids")]
    [InlineData("COPY (SELECT 1) TO 'store://main/aux/a.csv'", "Windows forbids")]
    [InlineData("CREATE TABLE t AS SELECT now() AT TIME ZONE 'W. Europe Standard Time'", "IANA name")]
    public async Task Statement_ThatWindowsWouldGetWrong_IsRefused(string text, string reason)
    {
        var failure = await Assert.ThrowsAsync<SqlFailedException>(() => RunAsync(Expand(text), Expand("@")));

        Assert.True(failure.Message.Contains(Expand(reason), StringComparison.Ordinal), failure.Message);
    }

    [LongFact]
    public async Task FileOfATable_InAnotherCase_IsStillProtected()
    {
        await RunAsync("CREATE TABLE kept AS SELECT 1 AS n", Expand("@"));

        var failure = await Assert.ThrowsAsync<FileStoreException>(() =>
            silo.Client.Files.DeleteAsync($"store://main/TABLES/kept/_delta_log/{0:D20}.json", cancellationToken: Token));

        Assert.Contains("the store has tables", failure.Message, StringComparison.Ordinal);
    }

    private async Task RunAsync(string text, string folder)
    {
        var query = SqlQuery.FromText(text);
        query.Folder = folder;
        await silo.Client.Sql.ExecuteAsync(query, Token);
    }

    private string Expand(string typed)
    {
        Assert.SkipUnless(OperatingSystem.IsWindows(), "It needs Windows. .ci/run runs it under Wine.");
        return typed.Replace("DEEP", Deep).Replace("~", silo.Folder.Path.ToLowerInvariant()).Replace("@", silo.Folder.Path);
    }

    /// <summary>A silo that may read one folder, which holds its own data too. It starts only on Windows.</summary>
    public sealed class Silo : IAsyncLifetime
    {
        private IHost? _host;

        public TemporaryFolder Folder { get; } = new();

        public ClusterClient Client => _host!.Services.GetRequiredService<ClusterClient>();

        public async ValueTask InitializeAsync()
        {
            if (!OperatingSystem.IsWindows())
                return;

            foreach (var name in new[] { "a.csv", "B.CSV", @"nüs\c.csv", $@"{Deep}\d.csv", @".cluster\x.csv", @"..\outside\x.csv" })
                Folder.Write($@"My Data\{name}", "n\n1\n");

            var builder = Host.CreateEmptyApplicationBuilder(null);
            var data = Folder.File(@"My Data\.cluster");
            builder.Configuration.AddInMemoryCollection([new("Cluster:Files:Folders", Folder.File("my data")), new("CLUSTER_DATA", data)]);
            builder.UseOrleans(silo => silo.AddCluster().UseSqlite(data).AddClusterSql(sql => sql.Worker = QueryFiles.Worker));
            _host = builder.Build();
            await _host.StartAsync();
        }

        public async ValueTask DisposeAsync()
        {
            await (_host?.StopAsync() ?? Task.CompletedTask);
            _host?.Dispose();
            Folder.Dispose();
        }
    }
}
