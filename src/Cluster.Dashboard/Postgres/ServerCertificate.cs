using System.Net.Security;
using System.Security.Cryptography;
using System.Security.Cryptography.X509Certificates;
using Cluster.PgWire;

namespace Cluster.Dashboard.Postgres;

/// <summary>The certificate of the PostgreSQL endpoint. New connections get a renewed one without a restart.</summary>
internal sealed partial class ServerCertificate(string file, string keyFile, ILogger logger)
{
    private readonly Lock _gate = new();
    private (string Certificate, string Key) _read;
    private SslStreamCertificateContext? _context;

    /// <exception cref="ClusterException">The files have never been usable.</exception>
    public SslStreamCertificateContext Get()
    {
        lock (_gate)
        {
            try
            {
                var now = (Certificate: File.ReadAllText(file), Key: File.ReadAllText(keyFile));
                if (now != _read)
                    (_context, _read) = (Load(now.Certificate, now.Key), now);
            }
            catch (Exception e) when (e is IOException or UnauthorizedAccessException or CryptographicException or ArgumentException)
            {
                var problem = $"{PostgresOptions.Section}:CertificateFile: {file} cannot be used as a PEM certificate and key: {e.Message}";
                LogKept(logger, _context is null ? throw new ClusterException(problem, e) : problem);
            }

            return _context!;
        }
    }

    private static SslStreamCertificateContext Load(string certificate, string key)
    {
        var chain = new X509Certificate2Collection();
        chain.ImportFromPem(certificate);

        // TLS on Windows cannot use a key that was read from PEM.
        using var own = X509Certificate2.CreateFromPem(certificate, key);
        var usable = X509CertificateLoader.LoadPkcs12(own.Export(X509ContentType.Pkcs12), null);
        return SslStreamCertificateContext.Create(usable, chain, offline: true);
    }

    [LoggerMessage(Level = LogLevel.Warning, Message = "{Problem} The previous certificate stays in use.")]
    private static partial void LogKept(ILogger logger, string problem);
}
