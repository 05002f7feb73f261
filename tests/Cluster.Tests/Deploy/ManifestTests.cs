using System.Diagnostics;
using System.Globalization;
using k8s;
using k8s.Models;

namespace Cluster.Tests.Deploy;

/// <summary>Deserializes deploy/kubernetes into the Kubernetes API classes, which reject unknown fields.</summary>
public sealed class ManifestTests
{
    private static readonly string Folder = Path.Combine(Repository.Root, "deploy", "kubernetes");

    /// <summary>The custom resources of cert-manager, KEDA and the Prometheus operator have no API classes.</summary>
    private static readonly string[] Foreign = ["certificates.yaml", "scaling.yaml", "monitoring.yaml"];

    public static TheoryData<string> Files() =>
    [
        .. Directory.EnumerateFiles(Folder, "*.yaml", SearchOption.AllDirectories)
            .Where(file => Path.GetFileName(file) != "kustomization.yaml" && !Foreign.Contains(Path.GetFileName(file)))
            .Select(file => Path.GetRelativePath(Folder, file)),
    ];

    [LongestTheory]
    [MemberData(nameof(Files))]
    public void Manifest_HasKnownFieldsOnly(string file) => Assert.NotEmpty(Load(File.ReadAllText(Path.Combine(Folder, file))));

    [LongFact]
    public void Manifest_WithAnUnknownField_IsRefused() =>
        Assert.ThrowsAny<Exception>(() => Load("{ apiVersion: v1, kind: Service, metadata: { name: silo }, spec: { clusterIp: None } }"));

    [LongTheory]
    [InlineData("compose.yaml")]
    [InlineData("deploy/kubernetes/silo.yaml")]
    [InlineData("docs/operations/deployment.md")]
    public void Deployment_SetsTheFoldersForReadingAndWriting(string file)
    {
        var text = File.ReadAllText(Path.Combine(Repository.Root, file));

        Assert.Matches($@"Cluster__Files__{nameof(Cluster.Silo.ClusterFilesOptions.Folders)}__0\b.*/files\b", text);
        Assert.Matches($@"Cluster__Files__{nameof(Cluster.Silo.ClusterFilesOptions.WritableFolders)}__0\b.*/files/out\b", text);
    }

    [LongFact]
    public void Silo_UsesSecretsThatCertificatesAndDocsName_AndRunsAsTheUserOfTheImage()
    {
        var silo = Load(File.ReadAllText(Path.Combine(Folder, "silo.yaml"))).OfType<V1StatefulSet>().Single().Spec.Template.Spec;
        var certificates = File.ReadAllText(Path.Combine(Folder, "cert-manager", "certificates.yaml"));
        var docs = File.ReadAllText(Path.Combine(Repository.Root, "docs", "operations", "kubernetes.md"));

        Assert.Contains(
            $"secretName: {silo.Volumes.Single(volume => volume.Secret is not null).Secret.SecretName}",
            certificates,
            StringComparison.Ordinal);
        Assert.All(
            silo.Containers.Single().Env.Select(variable => variable.ValueFrom?.SecretKeyRef).OfType<V1SecretKeySelector>(), secret =>
            {
                Assert.Contains($"create secret generic {secret.Name}", docs, StringComparison.Ordinal);
                Assert.Contains($"--from-literal={secret.Key}=", docs, StringComparison.Ordinal);
            });
        Assert.Equal(["/settled", "/health", "/alive"], new[]
        {
            silo.Containers[0].StartupProbe, silo.Containers[0].ReadinessProbe, silo.Containers[0].LivenessProbe,
        }.Select(probe => probe.HttpGet.Path));
    }

    /// <summary>A query has four kinds of temporary files: spilled data, converted files, its slice of a file, exchanged rows.</summary>
    [LongestFact]
    public void Silo_WithAllItsQueriesAtTheirLimits_StaysWithinItsTemporaryVolume()
    {
        var silo = Load(File.ReadAllText(Path.Combine(Folder, "silo.yaml"))).OfType<V1StatefulSet>().Single().Spec.Template.Spec;
        long Setting(string name) =>
            long.Parse(silo.Containers[0].Env.Single(set => set.Name == $"Cluster__Sql__{name}").Value, CultureInfo.InvariantCulture);

        var most = Setting("Queries") * ((4 * Setting("SpillBytes")) + Setting("CopyBytes"));

        Assert.InRange(most, 1, silo.Volumes.Single(volume => volume.Name == "temporary").EmptyDir.SizeLimit.ToInt64());
        Assert.InRange(
            silo.Volumes.Sum(volume => volume.EmptyDir?.SizeLimit.ToInt64() ?? 0),
            most,
            silo.Containers[0].Resources.Requests["ephemeral-storage"].ToInt64());
    }

    [LongFact]
    public async Task Folder_BuiltByKustomize_LeavesTheNumberOfSilosToTheAutoscaler()
    {
        Process kubectl;
        try
        {
            kubectl = Process.Start(
                new ProcessStartInfo("kubectl", ["kustomize", Folder]) { RedirectStandardOutput = true, RedirectStandardError = true })!;
        }
        catch (System.ComponentModel.Win32Exception)
        {
            Assert.Skip("kubectl is not installed here.");
            return;
        }

        using (kubectl)
        {
            var error = kubectl.StandardError.ReadToEndAsync(TestContext.Current.CancellationToken);
            var built = await kubectl.StandardOutput.ReadToEndAsync(TestContext.Current.CancellationToken);
            await kubectl.WaitForExitAsync(TestContext.Current.CancellationToken);
            Assert.True(kubectl.ExitCode == 0, await error);
            var silo = Load(
                string.Join("\n---\n", built.Split("\n---\n").Where(text => !text.Contains("cert-manager.io", StringComparison.Ordinal))))
                .OfType<V1StatefulSet>().Single();
            Assert.Equal("cluster", silo.Metadata.NamespaceProperty);
            Assert.Null(silo.Spec.Replicas);
        }
    }

    private static List<object> Load(string yaml) => KubernetesYaml.LoadAllFromString(yaml, strict: true);
}
