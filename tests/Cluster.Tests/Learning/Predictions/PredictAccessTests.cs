using Cluster.Learning;
using Cluster.Tests.Hosting;
using Cluster.Tests.Security;

namespace Cluster.Tests.Learning;

public sealed class PredictAccessTests
{
    [LongestFact]
    public async Task Output_NeedsTheRuleForFiles()
    {
        var token = TestContext.Current.CancellationToken;
        using var folder = new TemporaryFolder();
        using var certificates = new TestCertificates();
        await using var cluster = new EmbeddedCluster();
        await cluster.StartSiloAsync("one", settings: new(certificates.Issue("silo"))
        {
            ["Cluster:Stores:main:Url"] = folder.Path,
            ["Cluster:Access:billing"] = "learning, files:main/billing/*",
        });
        var billing = await cluster.StartClientAsync(settings: certificates.Issue("billing"));
        var table = await billing.Learning.ReadAsync(LearningCluster.File("iris.csv"), null, token);
        var model = await new Ridge().FitAsync(table, "target", null, token);

        await WriteAsync("store://main/billing/a.csv");
        await Assert.ThrowsAsync<AccessDeniedException>(() => WriteAsync("store://main/orders/a.csv"));
        await Assert.ThrowsAsync<AccessDeniedException>(() => WriteAsync(folder.File("a.csv")));

        Assert.Equal([folder.File("billing/a.csv")], Directory.GetFiles(folder.Path, "*.csv", SearchOption.AllDirectories));

        Task WriteAsync(string output) => model.PredictToFileAsync(table, output, null, null, token);
    }
}
