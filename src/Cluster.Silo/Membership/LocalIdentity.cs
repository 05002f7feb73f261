using System.Globalization;
using System.Net;
using System.Net.Sockets;
using Microsoft.Extensions.Configuration;
using Orleans.Configuration;

namespace Cluster.Silo.Membership;

/// <summary>
/// The name and the ports of a silo that was given none, in a cluster of this machine. A silo's registers lie under its name, so it needs
/// the same name after a restart, and a name of its own beside others: the first that no living process holds. Its ports follow from the
/// name where they are free, so that others know a silo that is started again after it was killed for the successor of the dead one.
/// </summary>
internal sealed class LocalIdentity : IDisposable
{
    private readonly FileStream _held;
    private readonly int _number;
    private int? _siloPort;
    private int? _gatewayPort;

    /// <param name="application">What the name begins with.</param>
    /// <param name="folder">Where silos store registers, each under its name; made when it is not there.</param>
    public LocalIdentity(string application, string folder)
    {
        Directory.CreateDirectory(folder);
        do
        {
            // With a point, which no name has that an AppHost gives.
            Name = string.Create(CultureInfo.InvariantCulture, $"{application}.{++_number}");
        }
        while ((_held = TryHold(Path.Combine(folder, $"{Name}.held"))!) is null);
    }

    public string Name { get; }

    /// <summary>Whether the configuration describes a silo of a cluster of this machine, with storage, but gives it no name.</summary>
    public static bool IsNeeded(IConfiguration configuration) =>
        string.IsNullOrEmpty(configuration["Orleans:Name"])
        && ServiceInstance.Name(configuration) is null
        && !string.IsNullOrEmpty(configuration["Orleans:GrainStorage:Default:ProviderType"])
        && IPAddress.TryParse(configuration["Orleans:Endpoints:AdvertisedIPAddress"], out var address)
        && IPAddress.IsLoopback(address);

    /// <summary>
    /// Sets the defaults. Silos of one machine need no address on its network, and have nobody there to protect them from.
    /// </summary>
    public void Complete(EndpointOptions endpoints)
    {
        endpoints.AdvertisedIPAddress = IPAddress.Loopback;
        endpoints.SiloPort = _siloPort ??= Choose(EndpointOptions.DEFAULT_SILO_PORT);
        endpoints.GatewayPort = _gatewayPort ??= Choose(EndpointOptions.DEFAULT_GATEWAY_PORT);
    }

    public void Dispose() => _held.Dispose();

    /// <summary>The system gives the file back when its holder dies, however it dies.</summary>
    private static FileStream? TryHold(string file)
    {
        try
        {
            return new FileStream(file, FileMode.OpenOrCreate, FileAccess.ReadWrite, FileShare.None);
        }
        catch (IOException) when (File.Exists(file))
        {
            return null;
        }
    }

    private int Choose(int first)
    {
        using var probe = new Socket(AddressFamily.InterNetwork, SocketType.Stream, ProtocolType.Tcp);
        try
        {
            probe.Bind(new IPEndPoint(IPAddress.Loopback, first + _number - 1));
        }
        catch (SocketException e) when (e.SocketErrorCode is SocketError.AddressAlreadyInUse or SocketError.AccessDenied)
        {
            probe.Bind(new IPEndPoint(IPAddress.Loopback, 0));
        }

        return ((IPEndPoint)probe.LocalEndPoint!).Port;
    }
}
