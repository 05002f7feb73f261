using System.Diagnostics;
using System.Net;
using System.Net.Sockets;
using Cluster.TestKit.Silos;

namespace Cluster.Faults.Silos;

public sealed class NodeTests
{
    [Fact]
    public async Task Node_AskedToStop_LeavesInGoodOrder()
    {
        await using var cluster = await NodeCluster.ShippedAsync();
        await cluster.StartAsync("silo-1");
        var leaving = await cluster.StartAsync("silo-2");
        var client = await cluster.ConnectAsync();

        await leaving.StopAsync();

        Assert.Equal(0, leaving.ExitCode);
        Assert.Equal(
            ["silo-1"], (await client.Silos.ListAsync(cancellationToken: TestContext.Current.CancellationToken)).Select(silo => silo.Name));
    }

    [LongestFact]
    public async Task Nodes_ThatArePaused_KeepTheirPlace_AndOneThatCannotHandOverEndsWithAnError()
    {
        await using var cluster = (await NodeCluster.ShippedAsync())
            .With("Cluster:Silo:SilenceTimeout", "00:10:00").With("Cluster:Registers:HandOverTimeout", "00:00:01");
        cluster.RequireServers();
        var nodes = await Task.WhenAll(cluster.StartAsync("silo-1"), cluster.StartAsync("silo-2"), cluster.StartAsync("silo-3"));
        await Task.WhenAll(nodes.Select(node => Eventually.GivesAsync(() => node.ProbeAsync("/settled"), status => status == 200)));

        // Without the guard, Orleans evicts a silent silo after five seconds.
        nodes[1].Signal("STOP");
        await Task.Delay(TimeSpan.FromSeconds(10), TestContext.Current.CancellationToken);
        nodes[1].Signal("CONT");
        await Task.WhenAll(nodes.Select(node => Eventually.GivesAsync(() => node.ProbeAsync("/settled"), status => status == 200)));
        var client = await cluster.ConnectAsync();
        Assert.Equal(3, (await client.Silos.ListAsync(cancellationToken: TestContext.Current.CancellationToken)).Count);

        Array.ForEach(nodes[..2], node => node.Signal("STOP"));
        await nodes[2].StopAsync();
        Array.ForEach(nodes[..2], node => node.Signal("CONT"));

        Assert.Equal(69, nodes[2].ExitCode);
        Assert.Contains("Keep its disk.", nodes[2].Log, StringComparison.Ordinal);
    }

    [LongFact]
    public async Task Node_ThatIsNotMonitored_CollectsNoCounters()
    {
        Assert.SkipUnless(OperatingSystem.IsLinux(), "It reads the names of threads from /proc.");
        await using var cluster = NodeCluster.Embedded();
        var node = await cluster.StartAsync("silo-1");

        var threads = string.Concat(Directory.GetDirectories($"/proc/{node.Id}/task").Select(NameOf));

        Assert.Contains(".NET Finalizer", threads, StringComparison.Ordinal);
        Assert.DoesNotContain("OpenTelemetry", threads, StringComparison.Ordinal);

        static string NameOf(string thread)
        {
            try
            {
                return File.ReadAllText($"{thread}/comm");
            }
            catch (IOException)
            {
                return "(ended)";
            }
        }
    }

    [LongFact]
    public async Task Node_AskedToStopWhileItJoins_SaysSoAndEndsWith0()
    {
        await using var cluster = await NodeCluster.ShippedAsync();
        var silent = await cluster.StartAsync("silo-1");

        // A joining silo first checks that it can reach the others, so it stays in that state while this one is paused.
        silent.Signal("STOP");
        var joining = cluster.Launch("silo-2");
        await Eventually.TrueAsync(() => joining.Log.Contains("Joining", StringComparison.Ordinal), "silo-2 joins");
        await joining.StopAsync();

        Assert.Equal(0, joining.ExitCode);
        Assert.Contains("This silo was stopped before it had joined the cluster", joining.Log, StringComparison.Ordinal);
        Assert.DoesNotContain("Unhandled exception", joining.Log, StringComparison.Ordinal);
    }

    [Fact]
    public async Task Node_ThatEndsUnasked_FailsTheTest_EvenIfItIsKilledAfterwards()
    {
        await using var cluster = NodeCluster.Embedded();
        var node = cluster.Launch("silo-1");

        node.Signal("KILL");
        await Eventually.TrueAsync(() => node.HasExited, "silo-1 ends");
        node.Kill();

        Assert.Contains("silo-1 ended unexpectedly", Record.Exception(cluster.Verify)?.Message, StringComparison.Ordinal);
    }

    [Fact]
    public async Task Node_WhoseHttpPortIsTaken_SaysSoAndEndsWith1()
    {
        using var other = new TcpListener(IPAddress.Loopback, 0);
        other.Start();
        await using var cluster = NodeCluster.Embedded().With("urls", $"http://{other.LocalEndpoint}");

        var silo = cluster.Launch("silo-1");
        silo.Exit.Allow("address already in use");
        await Eventually.TrueAsync(() => Task.FromResult(silo.HasExited), () => $"the silo ends; it said:\n{silo.Log}");

        Assert.Equal(1, silo.ExitCode);
        Assert.Contains("set ASPNETCORE_URLS to a free address", silo.Log, StringComparison.Ordinal);
        Assert.DoesNotContain("Unhandled exception", silo.Log, StringComparison.Ordinal);
    }

    [Fact]
    public async Task Node_WithNoConfiguration_SaysWhatItNeedsAndEndsWith2()
    {
        using var process = Process.Start(new ProcessStartInfo("dotnet", [NodeProcess.NodeAssembly()]) { RedirectStandardError = true })!;

        var said = await process.StandardError.ReadToEndAsync(TestContext.Current.CancellationToken);
        await process.WaitForExitAsync(TestContext.Current.CancellationToken);

        Assert.Equal(2, process.ExitCode);
        Assert.Contains("Orleans__Clustering__ProviderType", said, StringComparison.Ordinal);
        Assert.Contains("dotnet run --project AppHost", said, StringComparison.Ordinal);
    }

    [Fact]
    public async Task Node_WhoseCertificateTheOthersRefuse_EndsWithOneLineThatSaysSo()
    {
        FullSize.SkipUnlessWanted("A silo that is refused tries for ten seconds.");
        using var folder = new TemporaryFolder();
        await Process.Start("dotnet", [NodeProcess.AssemblyOf("src", "Cluster.Cli"), "certificates", folder.File("ours"), "--name", "silo"])
            .WaitForExitAsync(TestContext.Current.CancellationToken);
        await Process
            .Start("dotnet", [NodeProcess.AssemblyOf("src", "Cluster.Cli"), "certificates", folder.File("theirs"), "--name", "silo"])
            .WaitForExitAsync(TestContext.Current.CancellationToken);
        await using var cluster = NodeCluster.Embedded();
        cluster.With("Cluster:Tls:CertificateFile", folder.File("ours/silo.pem"))
            .With("Cluster:Tls:TrustedIssuers", folder.File("ours/issuer.pem"));
        await cluster.StartAsync("silo-1");

        // The second silo trusts both issuers, as in an issuer rotation done in the wrong order.
        await File.WriteAllTextAsync(
            folder.File("both.pem"),
            await File.ReadAllTextAsync(folder.File("ours/issuer.pem"), TestContext.Current.CancellationToken)
                + await File.ReadAllTextAsync(folder.File("theirs/issuer.pem"), TestContext.Current.CancellationToken),
            TestContext.Current.CancellationToken);
        cluster.With("Cluster:Tls:CertificateFile", folder.File("theirs/silo.pem"))
            .With("Cluster:Tls:TrustedIssuers", folder.File("both.pem"));
        var refused = cluster.Launch("silo-2");
        refused.Exit.Allow("This silo cannot join");
        await Eventually.TrueAsync(() => Task.FromResult(refused.HasExited), () => $"the refused silo ends; it said:\n{refused.Log}");

        Assert.Equal(1, refused.ExitCode);
        Assert.StartsWith(
            "This silo cannot join: no silo of the cluster accepts its connections.",
            refused.Log.TrimEnd().Split('\n')[^1],
            StringComparison.Ordinal);
        Assert.DoesNotContain("   at ", refused.Log, StringComparison.Ordinal);
    }
}
