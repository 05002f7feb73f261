using System.ComponentModel;
using System.Runtime.InteropServices;
using System.Text;
using Microsoft.Win32.SafeHandles;

namespace Cluster.Benchmarks.Distance;

/// <summary>A network device of Linux whose IP packets this process reads and writes.</summary>
internal sealed class TunDevice
{
    public const int MaxPacketBytes = 9000;

    // From linux/if_tun.h and linux/if.h: TUNSETIFF, IFF_TUN | IFF_NO_PI, and the layout of ifreq.
    private const nuint SetInterface = 0x400454CA;
    private const short PlainPackets = 0x1001;
    private const int RequestBytes = 40, FlagsOffset = 16;

    private readonly SafeFileHandle _file = File.OpenHandle("/dev/net/tun", FileMode.Open, FileAccess.ReadWrite, FileShare.ReadWrite);
    private readonly byte[] _buffer = new byte[MaxPacketBytes];

    public TunDevice(string name)
    {
        var request = new byte[RequestBytes];
        Encoding.ASCII.GetBytes(name, request);
        BitConverter.TryWriteBytes(request.AsSpan(FlagsOffset), PlainPackets);
        if (Control(_file, SetInterface, request) < 0)
            throw new Win32Exception();
    }

    public byte[] Read() => _buffer[..RandomAccess.Read(_file, _buffer, 0)];

    public void Write(byte[] packet) => RandomAccess.Write(_file, packet, 0);

    [DllImport("libc", EntryPoint = "ioctl", SetLastError = true)]
    [DefaultDllImportSearchPaths(DllImportSearchPath.SafeDirectories)]
    private static extern int Control(SafeFileHandle file, nuint request, byte[] argument);
}
