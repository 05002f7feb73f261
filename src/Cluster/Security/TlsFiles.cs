namespace Cluster.Security;

/// <summary>The contents of the files that <see cref="TlsSettings"/> names, as they are on disk at one moment.</summary>
internal sealed record TlsFiles(byte[] Certificate, byte[] Key, byte[] Issuers)
{
    /// <exception cref="ClusterException">A file cannot be read. The message names its setting.</exception>
    public static TlsFiles Read(TlsSettings settings) => new(
        Read(nameof(settings.CertificateFile), settings.CertificateFile),
        settings.KeyFile is null ? [] : Read(nameof(settings.KeyFile), settings.KeyFile),
        Read(nameof(settings.TrustedIssuers), settings.TrustedIssuers));

    public bool IsSameAs(TlsFiles? other) =>
        other is not null && Certificate.AsSpan().SequenceEqual(other.Certificate) && Key.AsSpan().SequenceEqual(other.Key)
            && Issuers.AsSpan().SequenceEqual(other.Issuers);

    private static byte[] Read(string key, string file)
    {
        try
        {
            return File.ReadAllBytes(file);
        }
        catch (Exception e) when (e is IOException or UnauthorizedAccessException)
        {
            throw new ClusterException($"{TlsSettings.SectionName}:{key}: {e.Message}", e);
        }
    }
}
