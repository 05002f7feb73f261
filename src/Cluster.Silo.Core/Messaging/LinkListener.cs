using System.Net;
using System.Net.Sockets;
using System.Security.Cryptography;
using Cluster.Messaging.Hosting;
using Cluster.Security;
using Cluster.Silo.Membership;
using Cluster.Silo.Security;
using Microsoft.AspNetCore.Connections;
using Microsoft.Extensions.Logging;
using Microsoft.Extensions.Options;
using Orleans.Configuration;

namespace Cluster.Silo.Messaging;

/// <summary>Accepts the links that clients and other silos open to this silo.</summary>
internal sealed partial class LinkListener(
    Links links,
    PeerWatch peers,
    ILocalSiloDetails silo,
    IOptions<ClusterSiloOptions> options,
    IOptions<EndpointOptions> endpoints,
    IOptions<SiloConnectionOptions> connections,
    IServiceProvider services,
    ILogger<LinkListener> logger,
    TlsConnections? tls = null,
    AccessRules? rules = null)
    : ILifecycleParticipant<ISiloLifecycle>, IDisposable
{
    /// <summary>Each link has a thread. Further processes use grain calls.</summary>
    private const int MaxTaken = 256;

    private static readonly TimeSpan AcceptRetryDelay = TimeSpan.FromMilliseconds(100);

    private readonly Lock _gate = new();
    private readonly string _key = RandomNumberGenerator.GetHexString(32);
    private Socket? _listener;
    private LinkOffer? _offer;
    private int _taken;
    private volatile bool _isClosed;

    public void Participate(ISiloLifecycle lifecycle)
    {
        lifecycle.Subscribe(nameof(LinkListener), ServiceLifecycleStage.RuntimeInitialize, _ => Task.CompletedTask, _ => Do(Dispose));

        // A stopping silo withdraws its offer first, so that peers fall back to grain calls before its links close.
        lifecycle.Subscribe(nameof(LinkListener), ServiceLifecycleStage.Active, _ => Do(Start), _ => Do(() => Offer(null)));
        peers.CutOffChanged += Advertise;

        static Task Do(Action step)
        {
            step();
            return Task.CompletedTask;
        }
    }

    public void Dispose()
    {
        _isClosed = true;
        Offer(null);
        _listener?.Dispose();
        links.Dispose();
    }

    /// <summary>Enables inbound and outbound links, if they are configured and can be secured.</summary>
    internal void Start()
    {
        if (!options.Value.Links || !CanProtectLinks())
            return;
        links.IsEnabled = true;
        var address = endpoints.Value.SiloListeningEndpoint?.Address ?? silo.SiloAddress.Endpoint.Address;
        _listener = new Socket(address.AddressFamily, SocketType.Stream, ProtocolType.Tcp);
        try
        {
            _listener.Bind(new IPEndPoint(address, options.Value.LinkPort));
            _listener.Listen();
        }
        catch (SocketException failure)
        {
            LogNoPort(logger, options.Value.LinkPort, failure.Message);
            return;
        }

        var endpoint = new IPEndPoint(silo.SiloAddress.Endpoint.Address, ((IPEndPoint)_listener.LocalEndPoint!).Port);
        Offer(new LinkOffer(endpoint.ToString(), _key, tls is not null));
        new Thread(() => Accept(_listener.Accept)) { IsBackground = true, Name = "link listener" }.UnsafeStart();
    }

    /// <summary>Serves the connections that <paramref name="accept"/> gives, until the listener is closed.</summary>
    internal void Accept(Func<Socket> accept)
    {
        using var pause = new ManualResetEventSlim();
        var failures = 0;
        while (true)
        {
            try
            {
                Take(accept());
                if (failures > 0)
                    LogAccepting(logger, failures);
                failures = 0;
            }
            catch (Exception end) when (end is ObjectDisposedException || (end is SocketException && _isClosed))
            {
                return;
            }
            catch (SocketException failure)
            {
                // The process is out of file handles, or the caller has disconnected. Both are transient.
                if (failures++ == 0)
                    LogNotAccepted(logger, failure.Message);
                pause.Wait(AcceptRetryDelay);
            }
        }
    }

    private void Offer(LinkOffer? offer)
    {
        lock (_gate)
            _offer = offer;
        Advertise();
    }

    /// <summary>
    /// A partitioned silo withdraws its offer and rejects link requests. Grain calls are routed elsewhere as soon as it is declared dead.
    /// </summary>
    private void Advertise()
    {
        lock (_gate)
            links.Offer = peers.IsCutOff ? null : _offer;
    }

    /// <summary>
    /// Whether links would be as protected as Orleans' connections. They have the cluster's own TLS, and no other middleware.
    /// </summary>
    private bool CanProtectLinks()
    {
        var (own, builder) = ((SiloConnectionOptions.ISiloConnectionBuilderOptions)connections.Value, new ProtectionFinder(services));
        own.ConfigureSiloInboundBuilder(builder);
        own.ConfigureSiloOutboundBuilder(builder);
        own.ConfigureGatewayInboundBuilder(builder);

        var known = new ProtectionFinder(services);
        tls?.TakeFromSilos(known);
        tls?.Open(known);
        tls?.TakeFromClients(known);
        return builder.Found == known.Found && tls?.IsRequired != false;
    }

    private void Take(Socket socket)
    {
        if (Volatile.Read(ref _taken) >= MaxTaken)
        {
            socket.Dispose();
            return;
        }

        Interlocked.Increment(ref _taken);
        new Thread(() => Serve(socket)) { IsBackground = true, Name = "link" }.UnsafeStart();
    }

    private void Serve(Socket socket)
    {
        // Access rules are checked only on grain calls, so clients may not use links when there are rules.
        using (socket)
            links.Serve(socket, _key, onlySilos: rules is not null);
        Interlocked.Decrement(ref _taken);
    }

    [LoggerMessage(
        1, LogLevel.Warning, "This silo accepts no links because it cannot listen on port {Port} (Cluster:Silo:LinkPort): {Reason}")]
    private static partial void LogNoPort(ILogger logger, int port, string reason);

    [LoggerMessage(2, LogLevel.Warning, "A link could not be accepted; the silo keeps trying, and callers use grain calls: {Reason}")]
    private static partial void LogNotAccepted(ILogger logger, string reason);

    [LoggerMessage(3, LogLevel.Information, "Links are accepted again, after {Failures} failures")]
    private static partial void LogAccepting(ILogger logger, int failures);

    /// <summary>Counts the middleware that a connection is given.</summary>
    private sealed class ProtectionFinder(IServiceProvider services) : IConnectionBuilder
    {
        public IServiceProvider ApplicationServices => services;

        public int Found { get; private set; }

        public IConnectionBuilder Use(Func<ConnectionDelegate, ConnectionDelegate> middleware)
        {
            // These add no protection that a link would bypass. Links have their own message limit and their own key.
            if (middleware.Target is not (MessageLimit or ProtocolCheck or SecretCheck or SiloConnections or IncarnationCheck))
                Found++;
            return this;
        }

        public ConnectionDelegate Build() => throw new NotSupportedException("Nothing connects through it.");
    }
}
