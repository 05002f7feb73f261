using System.Net.Security;
using System.Security.Cryptography;
using System.Security.Cryptography.X509Certificates;
using System.Text;

namespace Cluster.Security;

/// <summary>A certificate with its private key, and the trusted issuers for peer certificates.</summary>
internal sealed record TlsCertificate(X509Certificate2 Own, SslStreamCertificateContext Context, X509Certificate2Collection Issuers)
{
    private static readonly Oid ServerAuthentication = new("1.3.6.1.5.5.7.3.1");
    private static readonly Oid ClientAuthentication = new("1.3.6.1.5.5.7.3.2");

    /// <summary>Reads the contents of the configured files and checks that the certificate can be used.</summary>
    /// <exception cref="ClusterException">The certificate is unusable. The message names the setting, file and reason.</exception>
    public static TlsCertificate Load(TlsSettings settings, TlsFiles files, bool isSilo)
    {
        var issuers = LoadIssuers(settings, files.Issuers);
        var intermediates = new X509Certificate2Collection();
        X509Certificate2 own;
        try
        {
            own = IsPem(files.Certificate) ? FromPem(settings, files, intermediates) : FromPkcs12(settings, files, intermediates);
        }
        catch (Exception e) when (e is CryptographicException or ArgumentException)
        {
            throw Unusable(settings, e.Message, e);
        }

        Check(settings, own, intermediates, issuers, isSilo);
        return new TlsCertificate(own, SslStreamCertificateContext.Create(own, intermediates, offline: true), issuers);
    }

    /// <summary>
    /// Creates a policy for validating the peer's certificate. Each handshake needs a new one, because a policy records its creation time.
    /// </summary>
    public X509ChainPolicy Policy() => PolicyOf(Issuers);

    /// <summary>Whether a server's certificate has a trusted issuer. The caller must have checked its name.</summary>
    /// <param name="certificate">The server's certificate.</param>
    /// <param name="shown">The rejected chain, which contains the intermediate certificates that the server sent.</param>
    public bool IsServer(X509Certificate2 certificate, X509Chain? shown)
    {
        using var chain = new X509Chain { ChainPolicy = Policy() };
        chain.ChainPolicy.ApplicationPolicy.Add(ServerAuthentication);
        if (shown is not null)
        {
            chain.ChainPolicy.ExtraStore.AddRange(shown.ChainPolicy.ExtraStore);
            chain.ChainPolicy.ExtraStore.AddRange(shown.ChainElements.Select(element => element.Certificate).ToArray());
        }

        return chain.Build(certificate);
    }

    /// <summary>Why a client's certificate is not accepted, or null when it is.</summary>
    public string? WhyNoClient(X509Certificate2 certificate, X509Certificate2[] intermediates)
    {
        using var chain = new X509Chain { ChainPolicy = Policy() };
        chain.ChainPolicy.ApplicationPolicy.Add(ClientAuthentication);
        chain.ChainPolicy.ExtraStore.AddRange(intermediates);
        return chain.Build(certificate) ? null : Explain(chain.ChainStatus);
    }

    /// <summary>Whether a certificate identifies a silo. Wildcards do not count, because they could let clients pass as silos.</summary>
    public static bool IsForSilo(X509Certificate2 certificate, string siloName) =>
        certificate.MatchesHostname(siloName, allowWildcards: false, allowCommonName: false);

    /// <summary>Describes a certificate on one line, even if its subject contains control characters.</summary>
    public static string Describe(X509Certificate2 certificate) => string.Concat(
        $"{certificate.Subject}, issued by {certificate.Issuer}, valid until {certificate.NotAfter.ToUniversalTime():yyyy-MM-dd HH:mm} UTC"
            .Select(character => char.IsControl(character) ? ' ' : character));

    /// <summary>Why a chain of certificates is not accepted.</summary>
    public static string Explain(IEnumerable<X509ChainStatus> statuses) => string.Join("; ", statuses.Select(status => status.Status switch
    {
        X509ChainStatusFlags.NotTimeValid => "it, or an issuer of it, has expired or is not valid yet",
        X509ChainStatusFlags.PartialChain or X509ChainStatusFlags.UntrustedRoot =>
            $"its issuer is not in {TlsSettings.SectionName}:{nameof(TlsSettings.TrustedIssuers)}, or an intermediate "
            + $"certificate is missing",
        X509ChainStatusFlags.NotValidForUsage => "it is not issued for this use (TLS server and client authentication)",
        _ => status.StatusInformation.TrimEnd('.', ' ', '\r', '\n'),
    }).Distinct());

    private static X509Certificate2Collection LoadIssuers(TlsSettings settings, byte[] file)
    {
        var issuers = new X509Certificate2Collection();
        const string Key = $"{TlsSettings.SectionName}:{nameof(TlsSettings.TrustedIssuers)}";
        try
        {
            issuers.ImportFromPem(Encoding.UTF8.GetString(file));
        }
        catch (CryptographicException e)
        {
            throw new ClusterException($"{Key}: {settings.TrustedIssuers} cannot be used: {e.Message}", e);
        }

        return issuers.Any(issuer => issuer.SubjectName.RawData.AsSpan().SequenceEqual(issuer.IssuerName.RawData))
            ? issuers
            : throw new ClusterException($"{Key}: {settings.TrustedIssuers} contains no root certificate in PEM.");
    }

    private static X509Certificate2 FromPem(TlsSettings settings, TlsFiles files, X509Certificate2Collection intermediates)
    {
        var text = Encoding.UTF8.GetString(files.Certificate);
        var key = settings.KeyFile is null ? text : Encoding.UTF8.GetString(files.Key);
        intermediates.ImportFromPem(text);
        if (intermediates.Count > 0)
            intermediates.RemoveAt(0);

        var isEncrypted = key.Contains("-----BEGIN ENCRYPTED PRIVATE KEY-----", StringComparison.Ordinal);
        if (isEncrypted && settings.Password is null)
            throw Unusable(settings, $"its key is encrypted, and {TlsSettings.SectionName}:{nameof(TlsSettings.Password)} is not set.");

        var certificate = isEncrypted
            ? X509Certificate2.CreateFromEncryptedPem(text, key, settings.Password)
            : X509Certificate2.CreateFromPem(text, key);
        if (!OperatingSystem.IsWindows())
            return certificate;

        // TLS on Windows cannot use ephemeral keys.
        using (certificate)
            return X509CertificateLoader.LoadPkcs12(certificate.Export(X509ContentType.Pkcs12), null);
    }

    private static X509Certificate2 FromPkcs12(TlsSettings settings, TlsFiles files, X509Certificate2Collection intermediates)
    {
        var all = X509CertificateLoader.LoadPkcs12Collection(files.Certificate, settings.Password);
        intermediates.AddRange(all.Where(certificate => !certificate.HasPrivateKey).ToArray());
        return all.FirstOrDefault(certificate => certificate.HasPrivateKey)
            ?? throw Unusable(settings, "it contains no certificate with its key.");
    }

    /// <summary>
    /// Detects locally the problems for which a peer would reject the certificate, so that the error can name the setting. A client's
    /// issuer may be trusted only by the silos.
    /// </summary>
    private static void Check(
        TlsSettings settings, X509Certificate2 own, X509Certificate2Collection intermediates, X509Certificate2Collection issuers,
        bool isSilo)
    {
        using var chain = new X509Chain { ChainPolicy = PolicyOf(issuers) };
        chain.ChainPolicy.ExtraStore.AddRange(intermediates);
        chain.ChainPolicy.ApplicationPolicy.Add(ClientAuthentication);
        if (isSilo)
            chain.ChainPolicy.ApplicationPolicy.Add(ServerAuthentication);
        else
            chain.ChainPolicy.VerificationFlags = X509VerificationFlags.AllowUnknownCertificateAuthority;

        if (!chain.Build(own))
            throw Unusable(settings, $"{Explain(chain.ChainStatus)} ({Describe(own)}).");

        if (isSilo && !IsForSilo(own, settings.SiloName))
        {
            throw Unusable(
                settings,
                $"a silo needs a certificate for the DNS name '{settings.SiloName}' "
                    + $"({TlsSettings.SectionName}:{nameof(TlsSettings.SiloName)}), and this one has a different name ({Describe(own)}).");
        }
    }

    private static X509ChainPolicy PolicyOf(X509Certificate2Collection issuers)
    {
        var policy = new X509ChainPolicy
        {
            TrustMode = X509ChainTrustMode.CustomRootTrust,
            RevocationMode = X509RevocationMode.NoCheck,

            // An untrusted certificate must not make this process fetch the URLs in it.
            DisableCertificateDownloads = true,
        };
        policy.CustomTrustStore.AddRange(issuers);
        return policy;
    }

    private static bool IsPem(byte[] file) => file.AsSpan().IndexOf("-----BEGIN "u8) >= 0;

    private static ClusterException Unusable(TlsSettings settings, string reason, Exception? cause = null) => new(
        $"{TlsSettings.SectionName}:{nameof(TlsSettings.CertificateFile)}: "
            + $"{settings.CertificateFile}{(settings.KeyFile is null ? "" : $" with the key {settings.KeyFile}")} cannot be used: {reason}",
        cause);
}
