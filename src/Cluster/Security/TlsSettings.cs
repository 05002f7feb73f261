using Microsoft.Extensions.Configuration;

namespace Cluster.Security;

/// <summary>Specifies which connections a process encrypts. The order matters: each mode goes further than the one before it.</summary>
internal enum TlsMode
{
    /// <summary>No connection is encrypted.</summary>
    Off,

    /// <summary>Accepts encrypted and plaintext connections, and opens plaintext ones.</summary>
    Accept,

    /// <summary>Accepts encrypted and plaintext connections, and opens encrypted ones.</summary>
    Offer,

    /// <summary>Accepts and opens only encrypted connections.</summary>
    Require,
}

/// <summary>
/// The encryption settings for connections among silos and between clients and silos. Read from the <c>Cluster:Tls</c> section.
/// </summary>
/// <param name="Mode">Which connections are encrypted; never <see cref="TlsMode.Off"/>.</param>
/// <param name="CertificateFile">A PEM file with the certificate followed by its intermediates, or a PKCS#12 file.</param>
/// <param name="KeyFile">A PEM file with the private key, if <paramref name="CertificateFile"/> does not contain it.</param>
/// <param name="Password">The password of the key or the PKCS#12 file.</param>
/// <param name="TrustedIssuers">A PEM file with the only issuers whose certificates are accepted.</param>
/// <param name="SiloName">The DNS name in the certificates of all silos, regardless of their addresses.</param>
internal sealed record TlsSettings(
    TlsMode Mode, string CertificateFile, string? KeyFile, string? Password, string TrustedIssuers, string SiloName)
{
    public const string SectionName = "Cluster:Tls";
    public const string DefaultSiloName = "silo";

    /// <summary>The secret from which <see cref="SecretCertificates"/> derives the certificates. If it is set, no file is read.</summary>
    public string? Secret { get; private init; }

    /// <summary>Reads the settings. Returns null if connections are not encrypted.</summary>
    /// <exception cref="ClusterException">A setting is missing or invalid. The message names its key.</exception>
    public static TlsSettings? From(IConfiguration configuration)
    {
        var section = configuration.GetSection(SectionName);
        if (!section.GetChildren().Any(setting => !string.IsNullOrEmpty(setting.Value)))
            return null;

        var mode = ParseMode(Find(nameof(Mode)));
        if (mode == TlsMode.Off)
            return null;

        var siloName = Find(nameof(SiloName)) ?? DefaultSiloName;
        if (Uri.CheckHostName(siloName) != UriHostNameType.Dns)
        {
            throw new ClusterException(
                $"{SectionName}:{nameof(SiloName)} is '{siloName}', which is not a DNS name. "
                + $"Set it to the name in the certificates of the silos.");
        }

        return Find(nameof(Secret)) is { } secret
            ? new TlsSettings(mode, "", null, null, "", siloName) { Secret = Checked(secret, Find(nameof(CertificateFile))) }
            : new TlsSettings(
                mode,
                Find(nameof(CertificateFile)) ?? throw Missing(nameof(CertificateFile), "the file with this program's certificate"),
                Find(nameof(KeyFile)),
                Find(nameof(Password)),
                Find(nameof(TrustedIssuers))
                    ?? throw Missing(nameof(TrustedIssuers), "the PEM file of the issuers whose certificates are accepted"),
                siloName);

        string? Find(string key) => section[key] is { Length: > 0 } value ? value : null;
    }

    private static string Checked(string secret, string? certificateFile) =>
        certificateFile is not null ? throw new ClusterException($"{SectionName}:Secret replaces CertificateFile. Set only one.")
        : secret.Length >= SecretCertificates.MinSecretLength ? secret
        : throw new ClusterException(
            $"{SectionName}:Secret needs at least {SecretCertificates.MinSecretLength} random characters. Try 'openssl rand -hex 16'.");

    private static TlsMode ParseMode(string? text) =>
        text is null ? TlsMode.Require
        : Enum.GetNames<TlsMode>().Contains(text, StringComparer.OrdinalIgnoreCase) ? Enum.Parse<TlsMode>(text, ignoreCase: true)
        : throw new ClusterException($"{SectionName}:{nameof(Mode)} is '{text}'. It must be Off, Accept, Offer or Require.");

    private static ClusterException Missing(string key, string what) =>
        new($"{SectionName}:{key} is not set. Set it to {what}, or {SectionName}:{nameof(Mode)} to Off.");
}
