using System.Buffers;
using System.Collections.Concurrent;
using System.Net;
using System.Net.Security;
using System.Security.Authentication;
using System.Security.Cryptography.X509Certificates;
using Microsoft.AspNetCore.Connections;
using Microsoft.Extensions.Logging;
using Orleans.Connections.Security;

namespace Cluster.Security;

/// <summary>Adds TLS to Orleans' connections and to links, according to <see cref="TlsSettings"/>.</summary>
internal sealed partial class TlsConnections(TlsCredentials credentials, TimeProvider time, ILogger<TlsConnections> logger)
{
    private const SslProtocols Protocols = SslProtocols.Tls12 | SslProtocols.Tls13;

    /// <summary>How long a new connection may take to show whether it is encrypted.</summary>
    private static readonly TimeSpan FirstBytesTimeout = TimeSpan.FromSeconds(10);

    /// <summary>A silo rejects a certificate promptly, so a later failure counts as a timeout. Clients time out after a second.</summary>
    private static readonly TimeSpan RefusedWithin = TimeSpan.FromMilliseconds(750);

    /// <summary>The minimum interval between identical log lines. A rejected program retries several times a second.</summary>
    private static readonly TimeSpan LogPeriod = TimeSpan.FromSeconds(10);

    // The certificate validation callback does not receive the connection.
    private static readonly AsyncLocal<Opening?> CurrentOpening = new();
    private static readonly AsyncLocal<EndPoint?> CurrentCaller = new();

    private readonly ConcurrentDictionary<string, bool> _unanswered = new(StringComparer.Ordinal);

    /// <summary>
    /// Why a silo's certificate was not accepted when it was last seen. A later handshake may time out before it gets that far.
    /// </summary>
    private readonly ConcurrentDictionary<string, string> _distrusted = new(StringComparer.Ordinal);
    private readonly Lock _lock = new();
    private string? _logged;
    private long _loggedAt;

    /// <summary>Why the latest connection that this process opened was refused, by either side; null once one was accepted.</summary>
    public string? Refusal { get; private set; }

    /// <summary>Describes the latest handshake timeout; null once a connection was accepted.</summary>
    public string? Stall { get; private set; }

    /// <summary>Whether any connection that this process opened was ever accepted.</summary>
    public bool WasAccepted { get; private set; }

    /// <summary>Whether the latest encrypted connection to a silo's address has received no response.</summary>
    public bool IsUnanswered(string silo) => _unanswered.ContainsKey(silo);

    /// <summary>Configures outgoing connections to silos.</summary>
    public void Open(IConnectionBuilder connection)
    {
        if (credentials.Settings.Mode < TlsMode.Offer)
            return;

        connection.Use(next => async context =>
        {
            var silo = $"{context.RemoteEndPoint}";
            var opening = new Opening(silo);
            CurrentOpening.Value = opening;
            _unanswered[silo] = true;
            var began = time.GetTimestamp();
            try
            {
                await next(context).ConfigureAwait(false);
            }
            finally
            {
                if (!opening.IsAnswered && !_distrusted.ContainsKey(silo) && time.GetElapsedTime(began) > RefusedWithin)
                {
                    Stalled($"The TLS handshake with silo {silo} did not finish in time: the silo or this program is overloaded or paused, "
                        + "or the network loses packets.");
                }
                else if (!opening.IsAnswered)
                {
                    var reason = _distrusted.GetValueOrDefault(silo)
                        ?? "The silo ended the connection at the TLS handshake: it may not accept this program's certificate, or not use "
                        + "TLS. Its log says why.";
                    Refused($"{reason} Silo: {silo}. This program's certificate: {TlsCertificate.Describe(credentials.Current.Own)}.");
                }
            }
        });
        connection.UseClientTls(new TlsOptions
        {
            SslProtocols = Protocols,
            RemoteCertificateMode = RemoteCertificateMode.RequireCertificate,
            ClientCertificateMode = RemoteCertificateMode.NoCertificate, // set below for each connection
            RemoteCertificateValidation = (certificate, chain, errors) =>
            {
                var reason = FindRejectionReason(certificate, chain, errors, mustBeSilo: true);
                var silo = CurrentOpening.Value?.Silo ?? "";
                if (reason is null)
                {
                    _distrusted.TryRemove(silo, out _);
                }
                else
                {
                    _distrusted[silo] =
                        $"This program does not accept the silo's certificate ({TlsCertificate.Describe(certificate)}): {reason}.";
                }

                return reason is null;
            },
            OnAuthenticateAsClient = (_, tls) =>
            {
                var current = credentials.Current;
                var options = (SslClientAuthenticationOptions)tls.SslClientAuthenticationOptions;
                options.TargetHost = credentials.Settings.SiloName;
                options.ClientCertificateContext = current.Context;
                options.CertificateChainPolicy = current.Policy();
            },
        });

        // In TLS 1.3, the client's handshake completes before the silo validates its certificate. Only a response proves acceptance.
        connection.Use(next => async context =>
        {
            var transport = context.Transport;
            var opening = CurrentOpening.Value;
            var silo = $"{context.RemoteEndPoint}";
            context.Transport = new AnsweredTransport(transport, () =>
            {
                opening?.IsAnswered = true;
                _unanswered.TryRemove(silo, out _);
                (Refusal, Stall) = (null, null);
                WasAccepted = true;
            });
            try
            {
                await next(context).ConfigureAwait(false);
            }
            finally
            {
                context.Transport = transport;
            }
        });
    }

    /// <summary>Configures a silo's incoming connections from other silos.</summary>
    public void TakeFromSilos(IConnectionBuilder connection) => Take(connection, mustBeSilo: true);

    /// <summary>Configures a silo's incoming connections from clients.</summary>
    public void TakeFromClients(IConnectionBuilder connection) => Take(connection, mustBeSilo: false);

    /// <summary>Whether all connections are encrypted. While a cluster moves to TLS, some are not.</summary>
    public bool IsRequired => credentials.Settings.Mode == TlsMode.Require;

    /// <summary>Performs the handshake on an outgoing link.</summary>
    /// <exception cref="AuthenticationException">The silo's certificate is not accepted.</exception>
    public void OpenLink(SslStream link)
    {
        var current = credentials.Current;
        link.AuthenticateAsClient(new SslClientAuthenticationOptions
        {
            EnabledSslProtocols = Protocols,
            TargetHost = credentials.Settings.SiloName,
            ClientCertificateContext = current.Context,
            CertificateChainPolicy = current.Policy(),
            RemoteCertificateValidationCallback = Accepts(mustBeSilo: true),
        });
    }

    /// <summary>Performs the handshake on an incoming link, and returns whether the peer is a silo.</summary>
    /// <exception cref="AuthenticationException">The peer's certificate is not accepted.</exception>
    public bool TakeLink(SslStream link)
    {
        var current = credentials.Current;
        link.AuthenticateAsServer(new SslServerAuthenticationOptions
        {
            EnabledSslProtocols = Protocols,
            ServerCertificateContext = current.Context,
            CertificateChainPolicy = current.Policy(),
            ClientCertificateRequired = true,
            RemoteCertificateValidationCallback = Accepts(mustBeSilo: false),
            AllowTlsResume = false,
        });
        return TlsCertificate.IsForSilo((X509Certificate2)link.RemoteCertificate!, credentials.Settings.SiloName);
    }

    private RemoteCertificateValidationCallback Accepts(bool mustBeSilo) =>
        (_, certificate, chain, errors) =>
            certificate is X509Certificate2 shown && FindRejectionReason(shown, chain, errors, mustBeSilo) is null;

    private void Take(IConnectionBuilder connection, bool mustBeSilo) => connection.Use(next =>
    {
        var branch = new ConnectionBuilder(connection.ApplicationServices);
        TakeEncrypted(branch, mustBeSilo);
        branch.Run(context => next(context));
        var encrypted = branch.Build();
        return async context =>
        {
            CurrentCaller.Value = context.RemoteEndPoint;
            switch (await IsEncryptedAsync(context).ConfigureAwait(false))
            {
                case true:
                    await encrypted(context).ConfigureAwait(false);
                    break;
                case false when credentials.Settings.Mode < TlsMode.Require:
                    await next(context).ConfigureAwait(false);
                    break;
                case false:
                    ReportRejection($"it is not encrypted. The program that opened it needs {TlsSettings.SectionName}");
                    break;
            }
        };
    });

    /// <summary>Whether a connection begins with a TLS handshake; null if it closes or times out first.</summary>
    /// <remarks>
    /// TLS begins with a record of type 22 and version 3.x. A plaintext Orleans connection begins with a length, for which these bytes
    /// would be far above the limit.
    /// </remarks>
    private async Task<bool?> IsEncryptedAsync(ConnectionContext context)
    {
        var input = context.Transport.Input;
        using var limit = new CancellationTokenSource(FirstBytesTimeout, time);
        try
        {
            while (true)
            {
                var read = await input.ReadAsync(limit.Token).ConfigureAwait(false);
                if (read.Buffer.Length >= 3)
                {
                    var isEncrypted = read.Buffer.Slice(0, 3).ToArray() is [0x16, 0x03, >= 1 and <= 4];
                    input.AdvanceTo(read.Buffer.Start);
                    return isEncrypted;
                }

                input.AdvanceTo(read.Buffer.Start, read.Buffer.End);
                if (read.IsCompleted || read.IsCanceled)
                    return null;
            }
        }
        catch (Exception e) when (e is IOException or OperationCanceledException)
        {
            return null;
        }
    }

    private void TakeEncrypted(IConnectionBuilder connection, bool mustBeSilo)
    {
        connection.UseServerTls(new TlsOptions
        {
            SslProtocols = Protocols,
            LocalCertificate = credentials.Current.Own,
            // A caller without a certificate is rejected below, where the reason can be logged.
            RemoteCertificateMode = RemoteCertificateMode.AllowCertificate,
            RemoteCertificateValidation = (certificate, chain, errors) =>
            {
                var reason = FindRejectionReason(certificate, chain, errors, mustBeSilo);
                if (reason is not null)
                    ReportRejection($"its certificate ({TlsCertificate.Describe(certificate)}) is not accepted: {reason}");

                return reason is null;
            },
            OnAuthenticateAsServer = (_, tls) =>
            {
                var current = credentials.Current;
                var options = (SslServerAuthenticationOptions)tls.SslServerAuthenticationOptions;
                options.ServerCertificate = null;
                // Orleans sets a no-op callback, and .NET does not allow both a callback and a certificate context.
                options.ServerCertificateSelectionCallback = null;
                options.ServerCertificateContext = current.Context;
                options.CertificateChainPolicy = current.Policy();

                // Connections are few and long-lived, so each gets a full handshake that validates both certificates.
                options.AllowTlsResume = false;
            },
        });
        connection.Use(next => context =>
        {
            if (context.Features.Get<ITlsConnectionFeature>()?.RemoteCertificate is null)
            {
                ReportRejection("it presented no certificate");
                return Task.CompletedTask;
            }

            return next(context);
        });
    }

    /// <summary>Why the other side's certificate is not accepted, or null when it is.</summary>
    private string? FindRejectionReason(X509Certificate2 certificate, X509Chain? chain, SslPolicyErrors errors, bool mustBeSilo)
    {
        var isNamed = !mustBeSilo || TlsCertificate.IsForSilo(certificate, credentials.Settings.SiloName);
        return (errors & ~SslPolicyErrors.RemoteCertificateNameMismatch) != SslPolicyErrors.None
            ? chain is { ChainStatus.Length: > 0 } ? TlsCertificate.Explain(chain.ChainStatus) : errors.ToString()
            : isNamed ? null
            : $"it is not a silo certificate, since it is not for the DNS name '{credentials.Settings.SiloName}' "
                + $"({TlsSettings.SectionName}:{nameof(TlsSettings.SiloName)})";
    }

    private void Refused(string message)
    {
        Refusal = message;
        if (ShouldLog(message))
            LogRefused(logger, message);
    }

    private void Stalled(string message)
    {
        Stall = message;
        if (ShouldLog(message))
            LogRefused(logger, message);
    }

    private void ReportRejection(string reason)
    {
        if (ShouldLog(reason))
            LogTurnedAway(logger, CurrentCaller.Value, reason);
    }

    private bool ShouldLog(string line)
    {
        lock (_lock)
        {
            if (line == _logged && time.GetElapsedTime(_loggedAt) < LogPeriod)
                return false;

            (_logged, _loggedAt) = (line, time.GetTimestamp());
            return true;
        }
    }

    [LoggerMessage(Level = LogLevel.Warning, Message = "{Refusal}")]
    private static partial void LogRefused(ILogger logger, string refusal);

    [LoggerMessage(Level = LogLevel.Warning, Message = "Rejected a connection from {Caller}: {Reason}.")]
    private static partial void LogTurnedAway(ILogger logger, EndPoint? caller, string reason);

    /// <summary>A connection that this process is opening.</summary>
    private sealed class Opening(string silo)
    {
        public string Silo => silo;

        public bool IsAnswered { get; set; }
    }
}
