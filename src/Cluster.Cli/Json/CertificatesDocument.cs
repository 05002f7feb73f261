namespace Cluster.Cli.Json;

/// <param name="TrustedIssuers">The file for <c>Cluster:Tls:TrustedIssuers</c>.</param>
/// <param name="ValidUntil">When all of the certificates expire.</param>
/// <param name="Certificates">The certificates that were made.</param>
internal sealed record CertificatesDocument(
    string TrustedIssuers, DateTimeOffset ValidUntil, IReadOnlyList<CertificateDocument> Certificates);

/// <param name="Name">The DNS name in it.</param>
/// <param name="File">The file for <c>Cluster:Tls:CertificateFile</c>, with the key.</param>
internal sealed record CertificateDocument(string Name, string File);
