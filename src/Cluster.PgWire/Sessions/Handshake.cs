using System.Net;
using System.Net.Security;
using System.Security.Cryptography;

namespace Cluster.PgWire;

/// <summary>A client that has logged in. <c>User</c> is the owner of the password, whatever name the client gave.</summary>
internal sealed record Login(string User, string? Password, IPAddress Peer, IReadOnlyDictionary<string, string> Startup)
{
    /// <summary>The key of cancel requests: a positive process ID, then a secret.</summary>
    public long Key { get; } = BitConverter.ToInt64(RandomNumberGenerator.GetBytes(8)) & long.MaxValue;
}

/// <summary>The start of a connection: TLS, the startup message and the password.</summary>
internal sealed class Handshake(Stream stream, IPAddress peer, IPgBackend backend, Func<SslStreamCertificateContext>? certificate)
    : IAsyncDisposable
{
    private const int Version3 = 3 << 16;
    private const int CancelRequest = 80877102;
    private const int TlsRequest = 80877103;
    private const int GssRequest = 80877104;
    private const int CleartextPassword = 3;

    /// <summary>The connection, encrypted once the client has asked for that.</summary>
    public Stream Stream { get; private set; } = stream;

    public MessageWriter Writer { get; private set; } = new(stream);

    /// <summary>Returns the login, or null if the client only asked to cancel the statement of another connection.</summary>
    public async Task<Login?> RunAsync(Action<long> cancel, CancellationToken cancellationToken)
    {
        while (true)
        {
            var body = await ClientMessage.ReadBodyAsync(Stream, ClientMessage.MaxLoginBytes, cancellationToken);
            switch (body.Int32())
            {
                case TlsRequest when certificate is not null && Stream is not SslStream:
                    await Stream.WriteAsync("S"u8.ToArray(), cancellationToken);
                    var tls = new SslStream(Stream);
                    (Stream, Writer) = (tls, new MessageWriter(tls));
                    await tls.AuthenticateAsServerAsync(
                        new SslServerAuthenticationOptions { ServerCertificateContext = certificate() }, cancellationToken);
                    break;
                case TlsRequest or GssRequest:
                    await Stream.WriteAsync("N"u8.ToArray(), cancellationToken);
                    break;
                case CancelRequest:
                    cancel(body.Int64());
                    return null;
                case var version when version >> 16 == 3:
                    return await LogInAsync(ReadStartup(version, body), cancellationToken);
                default:
                    throw new PgException(SqlState.NotSupported, "Only version 3 of PostgreSQL's protocol is supported.");
            }
        }
    }

    public ValueTask DisposeAsync() => Stream.DisposeAsync();

    private Dictionary<string, string> ReadStartup(int version, ByteReader body)
    {
        var startup = new Dictionary<string, string>();
        while (body.String() is { Length: > 0 } name)
            startup[name] = body.String();

        body.End();
        var extensions = startup.Keys.Where(name => name.StartsWith("_pq_.", StringComparison.Ordinal)).ToList();
        if (version != Version3 || extensions.Count > 0)
        {
            Writer.Begin('v').Int32(Version3).Int32(extensions.Count);
            extensions.ForEach(name => Writer.String(name));
            Writer.End();
        }

        return startup.ExceptBy(extensions, parameter => parameter.Key).ToDictionary();
    }

    private async Task<Login> LogInAsync(Dictionary<string, string> startup, CancellationToken cancellationToken)
    {
        // A client sends its password only when asked, so this refusal keeps the token off the network.
        if (Stream is not SslStream && !IPAddress.IsLoopback(peer))
            throw new PgException(SqlState.NotAuthorized, "Connections from other machines need TLS. Connect with sslmode=verify-full.");

        string? password = null;
        if (backend.NeedsPassword)
        {
            Writer.Begin('R').Int32(CleartextPassword).End();
            await Writer.FlushAsync(cancellationToken);
            var (type, body) = await ClientMessage.ReadAsync(Stream, ClientMessage.MaxLoginBytes, cancellationToken);
            password = type == 'p' ? body.String() : throw ByteReader.Malformed("a password was expected");
        }

        var user = await backend.AuthorizeAsync(password, peer, cancellationToken);
        Writer.Begin('R').Int32(0).End();

        // As in PostgreSQL, the default is the name of the user.
        var database = startup.GetValueOrDefault("database") is { Length: > 0 } named ? named : startup.GetValueOrDefault("user", "");
        if (database is not (Translator.Database or Translator.DuckDatabase))
        {
            throw new PgException(
                SqlState.UnknownDatabase,
                $"The database \"{database}\" does not exist. Connect to {Translator.Database} for PostgreSQL's SQL, "
                    + $"or to {Translator.DuckDatabase} for DuckDB's.");
        }

        startup["database"] = database;
        return new Login(user, password, peer, startup);
    }
}
