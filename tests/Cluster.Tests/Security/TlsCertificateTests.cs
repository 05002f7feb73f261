using System.Security.Cryptography;
using System.Security.Cryptography.X509Certificates;
using Cluster.Security;
using Microsoft.Extensions.Configuration;
using Microsoft.Extensions.Logging.Abstractions;
using Microsoft.Extensions.Time.Testing;

namespace Cluster.Tests.Security;

/// <summary>Tests how <c>Cluster:Tls</c> is loaded, and the errors for invalid settings.</summary>
public sealed class TlsCertificateTests : IDisposable
{
    private readonly TestCertificates _certificates = new();
    private readonly FakeTimeProvider _time = new();

    public void Dispose() => _certificates.Dispose();

    [Theory]
    [InlineData("Mode", "Sometimes", "Cluster:Tls:Mode is 'Sometimes'. It must be Off, Accept, Offer or Require.")]
    [InlineData("Secret", "any", "Secret replaces CertificateFile")]
    [InlineData("Mode", "3", "Cluster:Tls:Mode is '3'.")]
    [InlineData("CertificateFile", "", "Cluster:Tls:CertificateFile is not set.")]
    [InlineData("TrustedIssuers", "", "Cluster:Tls:TrustedIssuers is not set.")]
    [InlineData("SiloName", "10.0.0.1", "Cluster:Tls:SiloName is '10.0.0.1', which is not a DNS name.")]
    [InlineData("SiloName", "node", "a silo needs a certificate for the DNS name 'node'")]
    [InlineData("CertificateFile", "/nowhere/silo.pem", "Cluster:Tls:CertificateFile: Could not find")]
    [InlineData("KeyFile", "/nowhere/silo.key", "Cluster:Tls:KeyFile: Could not find")]
    [InlineData("TrustedIssuers", "/nowhere/issuer.pem", "Cluster:Tls:TrustedIssuers: Could not find")]
    [InlineData("KeyFile", "another's", "cannot be used: ")]
    [InlineData("CertificateFile", "issuer", "issuer.pem cannot be used: ")]
    [InlineData("CertificateFile", "expired", "has expired")]
    [InlineData("CertificateFile", "not PEM", "cannot be used: ")]
    [InlineData("TrustedIssuers", "not PEM", "contains no root certificate in PEM.")]
    public void Setting_ThatCannotBeUsed_IsNamedInOneLine(string key, string value, string expected)
    {
        var settings = _certificates.Issue("silo");
        settings[$"Cluster:Tls:{key}"] = value switch
        {
            "another's" => Issued("other"),
            "issuer" => _certificates.Issuer,
            "expired" => Issued("silo", TestCertificates.Past),
            "not PEM" => Written("text.pem", "text"),
            _ => value,
        };

        var failure = Assert.Throws<ClusterException>(() => Open(settings).Current);

        Assert.Contains(expected, failure.Message, StringComparison.Ordinal);
        Assert.Contains("Cluster:Tls:", failure.Message, StringComparison.Ordinal);
        Assert.DoesNotContain('\n', failure.Message);
    }

    [Fact]
    public void Settings_NotSetOrOff_EncryptNothing()
    {
        Assert.Null(TlsSettings.From(Configuration([])));
        Assert.Null(TlsSettings.From(Configuration(_certificates.Issue("silo", mode: "off"))));
    }

    [Fact]
    public void Certificate_RenewedOnDisk_IsUsed()
    {
        var credentials = Open(_certificates.Issue("silo"));
        var first = credentials.Current.Own.SerialNumber;
        _certificates.Issue("silo");
        Assert.Equal(first, credentials.Current.Own.SerialNumber);

        _time.Advance(TimeSpan.FromSeconds(1));

        Assert.NotEqual(first, credentials.Current.Own.SerialNumber);
    }

    [Fact]
    public void Certificate_HalfWritten_LeavesTheLastGoodOneInUse()
    {
        var credentials = Open(_certificates.Issue("silo"));
        var first = credentials.Current.Own.SerialNumber;
        var whole = File.ReadAllText(_certificates.File("silo"));
        File.WriteAllText(_certificates.File("silo"), whole[..(whole.Length / 2)]);
        _time.Advance(TimeSpan.FromSeconds(1));
        Assert.Equal(first, credentials.Current.Own.SerialNumber);

        _certificates.Issue("silo");
        _time.Advance(TimeSpan.FromSeconds(1));

        Assert.NotEqual(first, credentials.Current.Own.SerialNumber);
    }

    [Fact]
    public void Issuer_AddedToTheTrustedOnes_IsTrustedWithoutARestart()
    {
        using var next = new TestCertificates();
        var credentials = Open(_certificates.Issue("silo"));
        Assert.Single(credentials.Current.Issuers);

        File.AppendAllText(_certificates.Issuer, File.ReadAllText(next.Issuer));
        _time.Advance(TimeSpan.FromSeconds(1));

        Assert.Equal(2, credentials.Current.Issuers.Count);
    }

    [Theory]
    [InlineData(null)]
    [InlineData("secret")]
    public void Certificate_InPkcs12_IsUsed(string? password)
    {
        var settings = _certificates.Issue("silo");
        using var certificate = _certificates.Open("silo");
        var file = _certificates.File("silo") + ".p12";
        File.WriteAllBytes(file, certificate.Export(X509ContentType.Pkcs12, password));
        settings["Cluster:Tls:CertificateFile"] = file;
        settings["Cluster:Tls:Password"] = password;

        Assert.Equal(certificate.SerialNumber, Open(settings).Current.Own.SerialNumber);
    }

    [Fact]
    public void Key_Encrypted_NeedsThePassword()
    {
        var settings = _certificates.Issue("silo");
        using var certificate = _certificates.Open("silo");
        using var key = certificate.GetECDsaPrivateKey()!;
        var encryption = new PbeParameters(
            PbeEncryptionAlgorithm.Aes256Cbc, HashAlgorithmName.SHA256, 1000);
        settings["Cluster:Tls:KeyFile"] = Written("silo.key", key.ExportEncryptedPkcs8PrivateKeyPem("secret", encryption));
        Assert.Contains(
            "Cluster:Tls:Password is not set",
            Assert.Throws<ClusterException>(() => Open(settings).Current).Message,
            StringComparison.Ordinal);

        settings["Cluster:Tls:Password"] = "secret";

        Assert.True(Open(settings).Current.Own.HasPrivateKey);
    }

    private static IConfiguration Configuration(Dictionary<string, string?> settings) =>
        new ConfigurationBuilder().AddInMemoryCollection(settings).Build();

    private TlsCredentials Open(Dictionary<string, string?> settings) =>
        new(TlsSettings.From(Configuration(settings))!, isSilo: true, _time, NullLogger<TlsCredentials>.Instance);

    private string Issued(string name, TimeProvider? time = null)
    {
        _certificates.Issue(name, time: time);
        return _certificates.File(name);
    }

    private string Written(string name, string text)
    {
        var file = Path.Combine(Path.GetDirectoryName(_certificates.Issuer)!, name);
        File.WriteAllText(file, text);
        return file;
    }
}
