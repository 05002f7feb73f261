using System.Security.Cryptography;
using System.Security.Cryptography.X509Certificates;
using Cluster.Cli.Certificates;
using Microsoft.Extensions.Time.Testing;

namespace Cluster.Tests.Security;

/// <summary>Creates a test issuer and certificates in a temporary folder, as <c>cluster certificates</c> does.</summary>
internal sealed class TestCertificates : IDisposable
{
    private readonly TemporaryFolder _folder = new();

    /// <summary>Backdates the issuer, so that it can issue an expired certificate.</summary>
    public TestCertificates()
    {
        SkipTest.WithoutCertificates();
        new CertificateFolder(_folder.Path, Past).Issue([], TimeSpan.FromDays(1));
    }

    /// <summary>A clock for issuing expired certificates.</summary>
    public static TimeProvider Past { get; } = new FakeTimeProvider(TimeProvider.System.GetUtcNow().AddYears(-1));

    public string Issuer => _folder.File("issuer.pem");

    public string File(string name) => _folder.File(name + ".pem");

    public void Dispose() => _folder.Dispose();

    /// <summary>Issues a certificate and returns the settings that use it.</summary>
    public Dictionary<string, string?> Issue(string name, string mode = "Require", TimeProvider? time = null)
    {
        new CertificateFolder(_folder.Path, time ?? TimeProvider.System).Issue([name], TimeSpan.FromDays(1));
        return Settings(File(name), Issuer, mode);
    }

    public X509Certificate2 Open(string name) => X509Certificate2.CreateFromPemFile(File(name));

    public static Dictionary<string, string?> Settings(string certificate, string issuers, string mode = "Require") => new()
    {
        ["Cluster:Tls:Mode"] = mode,
        ["Cluster:Tls:CertificateFile"] = certificate,
        ["Cluster:Tls:TrustedIssuers"] = issuers,
    };

    /// <summary>Issues a certificate through an intermediate CA, with the key in a separate file, as many companies do.</summary>
    public Dictionary<string, string?> IssueThroughAnIntermediate(string name)
    {
        Issue(name);
        using var root = X509Certificate2.CreateFromPemFile(Issuer, _folder.File("issuer.key"));
        using var middleKey = ECDsa.Create(ECCurve.NamedCurves.nistP256);
        var middleRequest = new CertificateRequest($"CN=Department of {name}", middleKey, HashAlgorithmName.SHA256);
        middleRequest.CertificateExtensions.Add(new X509BasicConstraintsExtension(true, false, 0, true));
        middleRequest.CertificateExtensions.Add(new X509KeyUsageExtension(X509KeyUsageFlags.KeyCertSign, true));
        using var middle = middleRequest.Create(root, root.NotBefore, root.NotAfter, [1, 2, 3]).CopyWithPrivateKey(middleKey);

        using var key = ECDsa.Create(ECCurve.NamedCurves.nistP256);
        var request = new CertificateRequest($"CN={name}", key, HashAlgorithmName.SHA256);
        var alternative = new SubjectAlternativeNameBuilder();
        alternative.AddDnsName(name);
        request.CertificateExtensions.Add(alternative.Build());
        using var leaf = request.Create(middle, middle.NotBefore, DateTimeOffset.UtcNow.AddDays(1), [4, 5, 6]);
        System.IO.File.WriteAllText(File(name), $"{leaf.ExportCertificatePem()}\n{middle.ExportCertificatePem()}\n");
        System.IO.File.WriteAllText(_folder.File(name + ".key"), key.ExportPkcs8PrivateKeyPem());
        return new(Settings(File(name), Issuer)) { ["Cluster:Tls:KeyFile"] = _folder.File(name + ".key") };
    }
}
