using System.Diagnostics;
using Cluster.Cli;
using Cluster.Cli.Connection;
using Cluster.Tests.Backup;
using Cluster.Tests.Hosting;
using Cluster.Tests.Security;
using Cluster.Tests.Sql;

namespace Cluster.Tests.Cli;

/// <summary><c>backup</c>, <c>restore</c> and <c>recover</c> against a silo in this process.</summary>
public sealed class BackupCommandTests : IAsyncLifetime
{
    private FakeAppHost _appHost = null!;

    private static CancellationToken Token => TestContext.Current.CancellationToken;

    public async ValueTask InitializeAsync() => _appHost = await FakeAppHost.StartAsync();

    public ValueTask DisposeAsync() => _appHost.DisposeAsync();

    [LongestFact]
    public async Task Commands_RefuseWhatWouldLoseData_AndRestoreWaitsForTheRestart()
    {
        using var store = new TemporaryFolder();
        await using var cluster = await RestartingCluster.StartAsync(
            1, new() { ["Cluster:Stores:main:Url"] = store.Path, ["Cluster:Sql:Worker"] = QueryFiles.Worker });
        await cluster.Client.Sql.ExecuteAsync($"CREATE TABLE sales AS SELECT 1 AS x", Token);
        await cluster.Client.Sql.ExecuteAsync($"CREATE TABLE stock AS SELECT 2 AS x", Token);
        await cluster.Client.Registers.Get<int>("kept").WriteAsync(1, cancellationToken: Token);
        var backup = (await RunAsync(() => cluster.Client, "backup", "monday", "--without", "tables", "--json")).Document;
        var file = backup.GetProperty("file").GetString()!;
        await File.WriteAllBytesAsync($"{file}.cut", (await File.ReadAllBytesAsync(file, Token))[..^1], Token);
        await File.WriteAllTextAsync($"{file}.txt", "notes", Token);

        Assert.Equal(1, backup.GetProperty("registers").GetInt64());
        Assert.Equal("the rows of 2 tables: sales, stock", backup.GetProperty("omitted")[0].GetString());
        var verified = await RunAsync(() => null!, "backup", "monday", "--verify");
        Assert.Contains(backup.GetProperty("checksum").GetString()!, verified.Output);
        Assert.Matches(@"(?s)Not in this file:.*sales, stock.*the files of the store main.*in-memory registers", verified.Error);
        await AssertRefusedAsync(ExitCode.Failed, "There is no backup file store://main/b", "restore", "store://main/b");
        await AssertRefusedAsync(ExitCode.Usage, "rows", "backup", "tuesday", "--without", "rows");
        Assert.Equal(ExitCode.Ok, (await RunAsync(() => cluster.Client, "backup", "store://main/b", "--tables")).ExitCode);
        await AssertRefusedAsync(ExitCode.Failed, "Pass --replace", "restore", "store://main/b");
        var check = await RunAsync(() => cluster.Client, "backups", "check", "store://main");
        Assert.Matches("^store://main/b  verified .* 2 tables", check.Output);
        var listed = (await RunAsync(() => cluster.Client, "backups", "list", "store://main", "--json")).Document[0];
        Assert.Equal("stock", listed.GetProperty("backup").GetProperty("tables")[1].GetProperty("name").GetString());
        await AssertRefusedAsync(ExitCode.Failed, "Cluster:Backup:Path is not set", "backups", "list");
        await AssertRefusedAsync(ExitCode.Failed, "It has: sales, stock", "backups", "restore", "store://main/b", "other");
        await AssertRefusedAsync(ExitCode.Failed, "sales already exists", "backups", "restore", "store://main/b", "sales");
        await AssertRefusedAsync(ExitCode.Failed, "no other silo stays", "leave", "silo-1");
        Assert.Equal("Purged 0 sagas.", (await RunAsync(() => cluster.Client, "saga", "purge", "--until", "1d")).Output.Trim());
        if (OperatingSystem.IsLinux())
        {
            using var mkfifo = Process.Start("mkfifo", [$"{file}.pipe"]);
            await mkfifo.WaitForExitAsync(Token);
            var reading = RunAsync(() => null!, "backup", "monday.pipe", "--verify");
            var written = (await RunAsync(() => cluster.Client, "backup", "monday.pipe", "--json")).Document;
            Assert.Contains(written.GetProperty("checksum").GetString()!, (await reading).Output);
        }

        store.Write("raw/sales.csv", "x\n1\n");
        await AssertRefusedAsync(ExitCode.Failed, "such as store://main/raw/sales.csv", "backup", "tuesday");
        await AssertRefusedAsync(ExitCode.Failed, "Pass --without files", "backup", "store://main/c");
        var partial = await RunAsync(() => cluster.Client, "backup", "tuesday", "--without", "files", "--without", "reminders");
        Assert.Contains(" and 2 tables", partial.Output, StringComparison.Ordinal);
        Assert.Matches(@"(?s)Not in this file:\s*- the other files of the store main\s*- reminders", partial.Error);
        await AssertRefusedAsync(ExitCode.Failed, "is not a backup", "backup", "monday.txt");
        await AssertRefusedAsync(ExitCode.Failed, "There is no folder", "backup", "nowhere/monday");
        await AssertRefusedAsync(ExitCode.Failed, "damaged or cut short", "restore", "monday.cut", "--replace");
        await AssertRefusedAsync(ExitCode.Failed, "Pass --replace", "restore", "monday");
        await AssertRefusedAsync(ExitCode.Failed, "tokens end", "restore", "monday", "--replace", "--tokens-above", $"{long.MaxValue}");
        await AssertRefusedAsync(ExitCode.Usage, "Pass --yes", "recover");
        var plan = (await RunAsync(() => cluster.Client, "recover", "--dry-run", "--json")).Document;
        Assert.Equal((64, false), (plan.GetProperty("wholeShards").GetInt32(), plan.GetProperty("isOrdered").GetBoolean()));
        Assert.Empty(Directory.GetFiles(Path.GetDirectoryName(file)!, "*.tmp"));

        Directory.Delete(Path.Combine(store.Path, "tables", "sales"), recursive: true);
        await AssertRefusedAsync(ExitCode.Failed, "tables/sales cannot be read", "backup", "tuesday", "--without", "files");
        var restoring = RunAsync(() => cluster.Client, "restore", "monday", "--replace", "--json");
        await cluster.OrderedAsync();
        await cluster.StartAsync(await cluster.StopAsync());
        await cluster.ConnectAsync();
        var restored = (await restoring).Document;
        Assert.True(restored.GetProperty("isDone").GetBoolean());
        Assert.Equal("sales", Assert.Single(restored.GetProperty("unreadableTables").EnumerateArray()).GetString());

        async Task AssertRefusedAsync(int exitCode, string message, params string[] args)
        {
            var run = await RunAsync(() => cluster.Client, args);
            Assert.True(run.ExitCode == exitCode && run.Error.Contains(message, StringComparison.Ordinal), run.ToString());
        }
    }

    [LongFact]
    public async Task Commands_UnderAccessRules_AreForOperators()
    {
        using var certificates = new TestCertificates();
        await using var cluster = new EmbeddedCluster();
        using var store = new TemporaryFolder();
        await cluster.StartSiloAsync("one", settings: new(certificates.Issue("silo"))
        {
            ["Cluster:Stores:main:Url"] = store.Path,
            ["Cluster:Access:billing"] = "developer",
            ["Cluster:Access:ada"] = "operator, files",
        });
        var billing = await cluster.StartClientAsync(settings: certificates.Issue("billing"));
        var ada = await cluster.StartClientAsync(settings: certificates.Issue("ada"));

        Assert.Equal(ExitCode.Ok, (await RunAsync(() => ada, "backup", "monday")).ExitCode);
        foreach (var args in (string[][])[["backup", "tuesday"], ["restore", "monday", "--replace"], ["recover", "--yes"]])
            Assert.Contains("This requires the role operator", (await RunAsync(() => billing, args)).Error);
        await Assert.ThrowsAsync<AccessDeniedException>(() => billing.Backups.CreateInStoreAsync("store://main/b", false, Token));
        await Assert.ThrowsAsync<AccessDeniedException>(() => billing.Backups.RestoreAsync("store://main/b", true, 0, null, Token));
        await ada.Backups.CreateInStoreAsync("store://main/b", true, Token);
        await ada.Files.GetAsync("store://main/b", store.File("got"), null, Token);
        await Assert.ThrowsAsync<AccessDeniedException>(() => billing.Files.GetAsync("store://main/b", store.File("got"), null, Token));
        Assert.Empty(await ada.Tables.ListAsync(Token));
        var plan = await ada.Backups.PlanRecoveryAsync(cancellationToken: Token);
        await Assert.ThrowsAsync<AccessDeniedException>(() => billing.Backups.RecoverAsync(plan, cancellationToken: Token));
    }

    private Task<CliRun> RunAsync(Func<ClusterClient> client, params string[] args) =>
        CliRun.RunAsync(_appHost.Folder, args, (_, _, _) => Task.FromResult(new ClusterConnection(client())));
}
