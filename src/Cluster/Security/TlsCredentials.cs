using Microsoft.Extensions.Logging;

namespace Cluster.Security;

/// <summary>The certificate and the trusted issuers as they are on disk now.</summary>
/// <remarks>
/// Handshakes reload the files on demand. A file watcher would miss updates in Kubernetes, which replaces certificates by swapping a
/// symbolic link to their folder.
/// </remarks>
internal sealed partial class TlsCredentials(TlsSettings settings, bool isSilo, TimeProvider time, ILogger<TlsCredentials> logger)
{
    private static readonly TimeSpan Period = TimeSpan.FromSeconds(1);
    private readonly Lock _lock = new();
    private TlsCertificate? _current;
    private TlsFiles? _files;
    private string? _problem;
    private long _readAt;

    public TlsSettings Settings => settings;

    /// <exception cref="ClusterException">
    /// The initial files are unusable. If a later reload fails, the last good files remain in use.
    /// </exception>
    public TlsCertificate Current
    {
        get
        {
            lock (_lock)
            {
                if (_current is null)
                {
                    var files = settings.Secret is { } secret
                        ? SecretCertificates.Create(secret, isSilo ? settings.SiloName : "client")
                        : TlsFiles.Read(settings);
                    _current = TlsCertificate.Load(settings, files, isSilo);
                    _files = files;
                    _readAt = time.GetTimestamp();
                }
                else if (settings.Secret is null && time.GetElapsedTime(_readAt) >= Period)
                {
                    _current = Reload(_current);
                    _readAt = time.GetTimestamp();
                }

                return _current;
            }
        }
    }

    private TlsCertificate Reload(TlsCertificate current)
    {
        try
        {
            var files = TlsFiles.Read(settings);
            if (files.IsSameAs(_files))
            {
                _problem = null;
                return current;
            }

            var changed = TlsCertificate.Load(settings, files, isSilo);
            _files = files;
            _problem = null;
            LogChanged(logger, changed.Own.Subject, changed.Own.NotAfter, changed.Issuers.Count);
            return changed;
        }
        catch (ClusterException e)
        {
            // The update may be incomplete, with a new certificate but the old key. A later handshake retries.
            if (_problem != e.Message)
            {
                _problem = e.Message;
                LogUnusable(logger, e.Message);
            }

            return current;
        }
    }

    [LoggerMessage(
        Level = LogLevel.Information,
        Message = "New connections use the changed certificate ({Subject}, valid until {End:u}) and {Issuers} trusted issuers")]
    private static partial void LogChanged(ILogger logger, string subject, DateTime end, int issuers);

    [LoggerMessage(
        Level = LogLevel.Warning, Message = "The changed certificate files cannot be used, and the last good ones stay in use. {Reason}")]
    private static partial void LogUnusable(ILogger logger, string reason);
}
