using System.Globalization;
using System.Net;
using System.Net.Sockets;
using Microsoft.Extensions.Configuration;
using Orleans.Configuration;

namespace Cluster.Silo.Membership;

/// <summary>
/// Assigns a name and ports to an unnamed silo in a single-machine cluster. Registers are stored under the silo's name, so it must be
/// unique and stable across restarts: the silo takes the first name that no running process holds. The ports are derived from the name if
/// they are free, so that peers recognize a restarted silo as the successor of the dead one.
/// </summary>
internal sealed class LocalIdentity : IDisposable
{
    private readonly FileStream _held;
    private readonly int _number;
    private int? _siloPort;
    private int? _gatewayPort;

    /// <param name="application">The name's prefix.</param>
    /// <param name="folder">The folder in which silos store their registers by name. Created if missing.</param>
    public LocalIdentity(string application, string folder)
    {
        Directory.CreateDirectory(folder);
        do
        {
            // Names from an AppHost never contain a dot, so they cannot collide with these.
            Name = string.Create(CultureInfo.InvariantCulture, $"{application}.{++_number}");
        }
        while ((_held = TryHold(Path.Combine(folder, $"{Name}.held"))!) is null);
    }

    public string Name { get; }

    /// <summary>Whether the configuration describes an unnamed silo with storage in a single-machine cluster.</summary>
    public static bool IsNeeded(IConfiguration configuration) =>
        string.IsNullOrEmpty(configuration["Orleans:Name"])
        && ServiceInstance.Name(configuration) is null
        && !string.IsNullOrEmpty(configuration["Orleans:GrainStorage:Default:ProviderType"])
        && IPAddress.TryParse(configuration["Orleans:Endpoints:AdvertisedIPAddress"], out var address)
        && IPAddress.IsLoopback(address);

    /// <summary>Sets the default endpoints. Silos on one machine use loopback, which also avoids exposing them to the network.</summary>
    public void Complete(EndpointOptions endpoints)
    {
        endpoints.AdvertisedIPAddress = IPAddress.Loopback;
        endpoints.SiloPort = _siloPort ??= Choose(EndpointOptions.DEFAULT_SILO_PORT);
        endpoints.GatewayPort = _gatewayPort ??= Choose(EndpointOptions.DEFAULT_GATEWAY_PORT);
    }

    public void Dispose() => _held.Dispose();

    /// <summary>The operating system releases the file lock when the process exits, even after a crash.</summary>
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
