using System.Security.Cryptography;
using System.Text;
using Cluster.Shared;

namespace Cluster.Security;

/// <summary>
/// Certificates for programs that share <c>Cluster:Tls:Secret</c>. Each program derives the same issuer key from the secret, and signs a
/// certificate for itself. So the programs trust each other and no one else, but cannot tell each other apart.
/// </summary>
internal static class SecretCertificates
{
    /// <summary>Any peer receives the silo's certificate, and can test guesses of the secret against its signature.</summary>
    public const int MinSecretLength = 32;

    private static readonly DateTimeOffset ValidFrom = new(2020, 1, 1, 0, 0, 0, TimeSpan.Zero);

    public static TlsFiles Create(string secret, string name)
    {
        var scalar = HKDF.DeriveKey(HashAlgorithmName.SHA256, Encoding.UTF8.GetBytes(secret), 32, info: "Cluster TLS issuer"u8.ToArray());

        // A private key must be below the order of the curve.
        scalar[0] &= 0x7F;
        using var key = ECDsa.Create(new ECParameters { Curve = ECCurve.NamedCurves.nistP256, D = scalar });
        var end = ValidFrom.AddYears(100);
        using var issuer = CertificateIssuer.Create("Cluster:Tls:Secret", key, ValidFrom, end);
        return new(
            Encoding.UTF8.GetBytes(CertificateIssuer.Issue(issuer, name, ValidFrom, end)), [],
            Encoding.UTF8.GetBytes(issuer.ExportCertificatePem()));
    }
}
