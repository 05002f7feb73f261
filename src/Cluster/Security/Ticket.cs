using System.Globalization;
using System.Security.Cryptography;
using System.Security.Cryptography.X509Certificates;
using System.Text;

namespace Cluster.Security;

/// <summary>
/// Proves to a silo that a call comes from a certificate's owner, regardless of the connection it arrived on. A ticket holds the expiry
/// time, the certificate chain and a signature by the certificate's key: <c>end.certificate,intermediate.signature</c>.
/// </summary>
internal static class Ticket
{
    /// <summary>The ticket's key in Orleans' <c>RequestContext</c>.</summary>
    public const string Key = "cluster.ticket";

    public static string Sign(TlsCertificate certificate, string clusterId, DateTimeOffset end)
    {
        var seconds = end.ToUnixTimeSeconds();
        var chain = certificate.Context.IntermediateCertificates.Prepend(certificate.Own)
            .Select(each => Convert.ToBase64String(each.RawData));
        var signature = Convert.ToBase64String(Sign(certificate.Own, Signed(clusterId, seconds)));
        return $"{seconds.ToString(CultureInfo.InvariantCulture)}.{string.Join(',', chain)}.{signature}";
    }

    /// <summary>Validates a ticket. Returns its owner and expiry time, or a one-sentence reason for rejecting it.</summary>
    public static (X509Certificate2? Owner, DateTimeOffset End, string? Fault) Read(
        string ticket, TlsCertificate trusted, string clusterId, DateTimeOffset now)
    {
        X509Certificate2[] chain;
        long seconds;
        byte[] signature;
        try
        {
            var parts = ticket.Split('.');
            seconds = long.Parse(parts[0], CultureInfo.InvariantCulture);
            chain = Array.ConvertAll(parts[1].Split(','), each => X509CertificateLoader.LoadCertificate(Convert.FromBase64String(each)));
            signature = Convert.FromBase64String(parts[2]);
        }
        catch (Exception e) when (e is FormatException or OverflowException or IndexOutOfRangeException or CryptographicException)
        {
            return (null, default, "It cannot be read.");
        }

        var end = DateTimeOffset.FromUnixTimeSeconds(Math.Clamp(seconds, 0, DateTimeOffset.MaxValue.ToUnixTimeSeconds()));
        if (end <= now)
            return (null, default, $"It expired at {end:u}: compare the clocks of both machines.");

        if (!IsSigned(chain[0], Signed(clusterId, seconds), signature))
            return (null, default, "It is not signed with its certificate's key for this cluster.");

        return trusted.WhyNoClient(chain[0], chain) is { } reason
            ? (null, default, $"Its certificate ({TlsCertificate.Describe(chain[0])}) is not accepted: {reason}.")
            : (chain[0], end, null);
    }

    private static byte[] Signed(string clusterId, long seconds) =>
        Encoding.UTF8.GetBytes($"Cluster ticket\n{clusterId}\n{seconds.ToString(CultureInfo.InvariantCulture)}");

    private static byte[] Sign(X509Certificate2 certificate, byte[] data)
    {
        using var curve = certificate.GetECDsaPrivateKey();
        if (curve is not null)
            return curve.SignData(data, HashAlgorithmName.SHA256);

        using var rsa = certificate.GetRSAPrivateKey()
            ?? throw new ClusterException(
                $"A ticket needs a certificate with an RSA or ECDSA key, and {TlsCertificate.Describe(certificate)} has another one.");
        return rsa.SignData(data, HashAlgorithmName.SHA256, RSASignaturePadding.Pss);
    }

    private static bool IsSigned(X509Certificate2 certificate, byte[] data, byte[] signature)
    {
        using var curve = certificate.GetECDsaPublicKey();
        if (curve is not null)
            return curve.VerifyData(data, signature, HashAlgorithmName.SHA256);

        using var rsa = certificate.GetRSAPublicKey();
        return rsa is not null && rsa.VerifyData(data, signature, HashAlgorithmName.SHA256, RSASignaturePadding.Pss);
    }
}

/// <summary>Thrown when a silo has access rules and the call has no ticket. The client sends one from then on.</summary>
[GenerateSerializer, Alias("Cluster.Security.TicketMissingException")]
internal sealed class TicketMissingException(string message) : ClusterException(message);
