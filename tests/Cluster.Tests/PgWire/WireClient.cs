using System.Buffers.Binary;
using System.Net;
using System.Net.Sockets;
using System.Text;
using Cluster.PgWire;

namespace Cluster.Tests.PgWire;

/// <summary>Sends messages that drivers would not send, over loopback.</summary>
internal sealed class WireClient : IDisposable
{
    public static readonly byte[] Startup = Message(null, 3 << 16, "user", "ada", "database", "cluster", "");
    public static readonly byte[] Sync = Message('S');

    private readonly TcpClient _client = new(AddressFamily.InterNetwork) { NoDelay = true };

    /// <param name="server">The server.</param>
    /// <param name="peer">The client address to report to the server.</param>
    public WireClient(PgServer server, IPAddress? peer = null)
    {
        using var listener = new TcpListener(IPAddress.Loopback, 0);
        listener.Start();
        _client.Connect((IPEndPoint)listener.LocalEndpoint);
        var stream = new NetworkStream(listener.AcceptSocket(), ownsSocket: true);
        Served = server.ServeAsync(stream, peer ?? IPAddress.Loopback, TestContext.Current.CancellationToken);
    }

    public Task Served { get; }

    public byte[] CancelKey { get; private set; } = [];

    /// <summary>Encodes integers, zero-terminated strings, characters and bytes after a type and a length.</summary>
    public static byte[] Message(char? type, params object[] fields)
    {
        var body = Fields(fields);
        return [.. type is { } letter ? Fields(letter) : [], .. Fields(body.Length + 4), .. body];
    }

    public static byte[] Fields(params object[] fields) => [.. fields.SelectMany(field => field switch
    {
        int number => BitConverter.GetBytes(IPAddress.HostToNetworkOrder(number)),
        short number => BitConverter.GetBytes(IPAddress.HostToNetworkOrder(number)),
        string text => Encoding.UTF8.GetBytes(text + '\0'),
        char letter => [(byte)letter],
        _ => (byte[])field,
    })];

    public static byte[] Parse(string name, string text) => Message('P', name, text, (short)0);

    public static byte[] Bind(string portal, string statement) => Message('B', portal, statement, new byte[6]);

    public static async Task<WireClient> LogInAsync(PgServer server)
    {
        var client = new WireClient(server);
        Assert.Equal("RRKZ", await client.AskAsync(Startup, Message('p', "secret")));
        return client;
    }

    /// <summary>Returns the response types up to ReadyForQuery or the end of the stream. Omits settings; shows errors as (code).</summary>
    public static async Task<string> ReadAsync(Stream stream, Action<byte[]>? onKey = null)
    {
        using var limit = new CancellationTokenSource(TimeSpan.FromMinutes(1));
        var (types, head) = (new StringBuilder(), new byte[5]);
        while (head[0] != 'Z' && await stream.ReadAtLeastAsync(head, 5, throwOnEndOfStream: false, limit.Token) == 5)
        {
            var body = new byte[BinaryPrimitives.ReadInt32BigEndian(head.AsSpan(1)) - 4];
            await stream.ReadExactlyAsync(body, limit.Token);
            var type = (char)head[0];
            types.Append(type switch { 'S' => "", 'E' => $"({Encoding.UTF8.GetString(body).Split('\0')[2][1..]})", _ => $"{type}" });
            if (type == 'K')
                onKey?.Invoke(body);
        }

        return types.ToString();
    }

    public void Send(params byte[][] messages) => _client.GetStream().Write(Fields([.. messages]));

    public Task<string> AskAsync(params byte[][] messages)
    {
        Send(messages);
        return ReadAsync(_client.GetStream(), key => CancelKey = key);
    }

    public void Dispose() => _client.Dispose();
}
