using System.Diagnostics;
using System.Runtime.Versioning;

namespace Cluster.Programs.Cli;

/// <summary>A cluster from <c>cluster up</c> with default settings, used by its owner and by the account <c>nobody</c>.</summary>
public sealed class OtherAccountTests
{
    [LongestFact]
    [SupportedOSPlatform("linux")]
    public async Task LocalCluster_AdmitsItsOwner_AndNoOtherAccount()
    {
        Assert.SkipUnless(OperatingSystem.IsLinux() && Environment.IsPrivilegedProcess, "Only root on Linux can switch accounts.");
        using var folder = new TemporaryFolder();
        File.SetUnixFileMode(folder.Path, File.GetUnixFileMode(folder.Path) | UnixFileMode.OtherRead | UnixFileMode.OtherExecute);
        var pay = folder.Write("pay.csv", "name,salary\nada,98765\n");
        File.SetUnixFileMode(pay, UnixFileMode.UserRead | UnixFileMode.UserWrite);
        var (cluster, ports) = (new ClusterCommand(folder.Path), FreePorts.Take(2));
        try
        {
            var (_, output, error) = await cluster.RunAsync(
                "up", "--detach", "--embedded", "--no-tour", "--silos", "1", "--port", $"{ports[0]}", "--sql-port", $"{ports[1]}",
                "--project", ClusterCommand.Built("AppHost", "AppHost.dll"));
            var link = output.Split('\n').SingleOrDefault(line => line.StartsWith("Dashboard: ", StringComparison.Ordinal))?[11..];
            Assert.True(link is not null, output + error);
            var token = (await cluster.DocumentAsync("env")).GetProperty("CLUSTER_TOKEN").GetString()!;
            var query = $"FROM '{pay}'";
            string[] curl =
                ["curl", "-si", "--noproxy", "*", $"http://localhost:{ports[0]}/api/sql", "--json", $$"""{"query":"{{query}}"}"""];
            string[] psql = ["psql", "-wX", "-h", "127.0.0.1", "-p", $"{ports[1]}", "cluster", "-c", query];
            string[] other = ["runuser", "-u", "nobody", "--"];

            Assert.StartsWith("HTTP/1.1 401", await RunAsync([.. other, .. curl]), StringComparison.Ordinal);
            Assert.Contains("no password supplied", await RunAsync([.. other, .. psql]), StringComparison.Ordinal);
            Assert.Contains("must be a token", await RunAsync([.. other, "env", "PGPASSWORD=guess", .. psql]), StringComparison.Ordinal);
            Assert.Equal("", await RunAsync([.. other, "grep", "-rsl", token, folder.Path]));

            Assert.Contains("98765", await RunAsync([.. curl, "-H", $"Authorization: Bearer {token}"]), StringComparison.Ordinal);
            Assert.Contains("98765", await RunAsync(["env", $"PGPASSWORD={token}", .. psql]), StringComparison.Ordinal);
            Assert.Contains("98765", (await cluster.RunAsync("sql", query)).Output, StringComparison.Ordinal);
            Assert.Contains(link, (await cluster.RunAsync("status")).Output, StringComparison.Ordinal);
            using var browser = new HttpClient();
            var cancel = TestContext.Current.CancellationToken;
            Assert.Contains(">This machine<", await browser.GetStringAsync(link, cancel));
            Assert.DoesNotContain(token, await browser.GetStringAsync(new Uri(new Uri(link), "api/resources"), cancel));
        }
        finally
        {
            await cluster.RunAsync("down");
        }
    }

    /// <summary>Returns the output and the errors of an installed program.</summary>
    private static async Task<string> RunAsync(string[] command)
    {
        var start = new ProcessStartInfo(command[0], command[1..]) { RedirectStandardOutput = true, RedirectStandardError = true };
        start.WorkingDirectory = "/";
        using var process = Process.Start(start)!;
        return string.Concat(await Task.WhenAll(process.StandardOutput.ReadToEndAsync(), process.StandardError.ReadToEndAsync()));
    }
}
