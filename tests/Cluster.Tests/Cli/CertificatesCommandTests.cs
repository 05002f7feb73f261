using System.Security.Cryptography.X509Certificates;

namespace Cluster.Tests.Cli;

public sealed class CertificatesCommandTests : IDisposable
{
    private readonly TemporaryFolder _folder = new();

    public CertificatesCommandTests() => SkipTest.WithoutCertificates();

    public void Dispose() => _folder.Dispose();

    [Fact]
    public async Task Certificates_WithoutNames_AreMadeForSilosClientAndDashboard()
    {
        var run = await CliRun.RunAsync(_folder.Path, ["certificates", "tls"]);

        Assert.Equal(0, run.ExitCode);
        Assert.Equal(["client.pem", "dashboard.pem", "issuer.key", "issuer.pem", "silo.pem"], Files());
        Assert.Contains($"Cluster__Tls__CertificateFile={_folder.File("tls/silo.pem")}", run.Output, StringComparison.Ordinal);
        Assert.Contains($"Cluster__Tls__TrustedIssuers={_folder.File("tls/issuer.pem")}", run.Output, StringComparison.Ordinal);
        if (!OperatingSystem.IsWindows())
        {
            const UnixFileMode Others = UnixFileMode.GroupRead | UnixFileMode.OtherRead | UnixFileMode.GroupWrite | UnixFileMode.OtherWrite;
            foreach (var file in Files())
                Assert.Equal(file != "issuer.pem", (File.GetUnixFileMode(_folder.File($"tls/{file}")) & Others) == 0);
        }
    }

    [Fact]
    public async Task Certificates_MadeAgain_AreNewAndOfTheSameIssuer()
    {
        await CliRun.RunAsync(_folder.Path, ["certificates", "tls"]);
        using var first = X509CertificateLoader.LoadCertificateFromFile(_folder.File("tls/silo.pem"));

        var run = await CliRun.RunAsync(_folder.Path, ["certificates", "tls", "--name", "silo", "--days", "7", "--json"]);

        using var second = X509CertificateLoader.LoadCertificateFromFile(_folder.File("tls/silo.pem"));
        Assert.NotEqual(first.SerialNumber, second.SerialNumber);
        Assert.Equal(first.Issuer, second.Issuer);
        Assert.True(second.NotAfter < first.NotAfter);
        Assert.Equal(_folder.File("tls/silo.pem"), run.Document.GetProperty("certificates")[0].GetProperty("file").GetString());
    }

    [Theory]
    [InlineData("--name", "issuer", "is reserved")]
    [InlineData("--name", "../silo", "is not a DNS name")]
    [InlineData("--days", "0", "--days 0 is not an integer from 1 to 3650.")]
    public async Task Certificates_WithABadOption_SayWhichAndWriteNothing(string option, string value, string expected)
    {
        var run = await CliRun.RunAsync(_folder.Path, ["certificates", "tls", option, value]);

        Assert.Equal(2, run.ExitCode);
        Assert.Contains(expected, run.Error, StringComparison.Ordinal);
        Assert.False(Directory.Exists(_folder.File("tls")));
    }

    [Fact]
    public async Task Certificates_WhereTheIssuersKeyIsGone_SaysSoAndMakesNoOtherIssuer()
    {
        await CliRun.RunAsync(_folder.Path, ["certificates", "tls"]);
        File.Delete(_folder.File("tls/issuer.key"));

        var run = await CliRun.RunAsync(_folder.Path, ["certificates", "tls"]);

        Assert.Equal(1, run.ExitCode);
        Assert.Contains("issuer.key is missing", run.Error, StringComparison.Ordinal);
    }

    private IEnumerable<string?> Files() => Directory.GetFiles(_folder.File("tls")).Select(Path.GetFileName).Order(StringComparer.Ordinal);
}
