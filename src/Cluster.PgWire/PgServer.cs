using System.IO.Pipelines;
using System.Net;
using System.Net.Security;
using System.Security.Authentication;

namespace Cluster.PgWire;

/// <summary>Serves connections within their limits, and routes cancel requests to their sessions.</summary>
internal sealed class PgServer(
    PostgresOptions options, IPgBackend backend, Func<SslStreamCertificateContext>? certificate, TimeProvider time)
{
    /// <summary>Counted separately from sessions, so that cancel requests are accepted when all sessions are in use.</summary>
    public const int MaxPendingLogins = 256;

    private static readonly TimeSpan CloseTimeout = TimeSpan.FromSeconds(5);
    private static readonly TimeSpan Pause = TimeSpan.FromSeconds(1);

    private readonly Dictionary<long, Session> _sessions = [];
    private readonly MemoryBudget _memory = new(options.MemoryBytes);
    private int _pendingLogins;

    /// <summary>Serves a connection to its end, and closes it. Nothing that a client sends makes this throw.</summary>
    public async Task ServeAsync(Stream stream, IPAddress peer, CancellationToken cancellationToken)
    {
        await using var connection = new Handshake(stream, peer, backend, certificate);
        try
        {
            if (await LogInAsync(connection, cancellationToken) is { } login)
                await RunSessionAsync(connection, login, cancellationToken);
        }
        catch (Exception e) when (e is IOException or AuthenticationException or OperationCanceledException)
        {
            // The client disconnected, failed the TLS handshake or timed out, or the server is stopping.
        }
        catch (Exception e)
        {
            // The session's state is unknown, so it ends. The details go only to the host's log: the client may not have logged in.
            using var timeout = new CancellationTokenSource(CloseTimeout, time);
            connection.Writer.Fatal(new PgException(
                e is OutOfMemoryException ? SqlState.OutOfMemory : SqlState.InternalError,
                $"The server failed with {e.GetType().Name}; see the dashboard's log. Writes of this request may have committed."));
            await connection.Writer.FlushAsync(timeout.Token).AsTask().ConfigureAwait(ConfigureAwaitOptions.SuppressThrowing);
            throw;
        }
    }

    private async Task<Login?> LogInAsync(Handshake connection, CancellationToken cancellationToken)
    {
        using var timeout = new CancellationTokenSource(options.LoginTimeout, time);
        await using var link = cancellationToken.Register(timeout.Cancel);
        try
        {
            return Interlocked.Increment(ref _pendingLogins) <= MaxPendingLogins
                ? await connection.RunAsync(Cancel, timeout.Token)
                : throw new PgException(SqlState.TooManyConnections, $"{MaxPendingLogins} other clients are logging in. Try again.");
        }
        catch (PgException e)
        {
            connection.Writer.Fatal(e);
            await connection.Writer.FlushAsync(timeout.Token);
            return null;
        }
        finally
        {
            Interlocked.Decrement(ref _pendingLogins);
        }
    }

    private async Task RunSessionAsync(Handshake connection, Login login, CancellationToken cancellationToken)
    {
        using var end = CancellationTokenSource.CreateLinkedTokenSource(cancellationToken);
        var pipe = new Pipe();
        var receiving = ReceiveAsync(connection.Stream, pipe.Writer, end);
        using var prepared = new Prepared(_memory);
        try
        {
            var session = new Session(backend, login, prepared, connection.Writer, time);
            Register(login.Key, session);
            connection.Writer.Begin('K').Int64(login.Key).End();
            await session.RunAsync(pipe.Reader.AsStream(), options.MaxMessageBytes, end.Token);
        }
        catch (PgException e)
        {
            using var timeout = new CancellationTokenSource(CloseTimeout, time);
            await using var link = end.Token.Register(timeout.Cancel);
            connection.Writer.Fatal(e);
            await connection.Writer.FlushAsync(timeout.Token);

            // A client that is still sending an oversized message would see a reset in place of the error.
            // But libpq reports the error only once the connection closes, so a pause ends the wait.
            while (e.State == SqlState.LimitExceeded)
            {
                using var pause = new CancellationTokenSource(Pause, time);
                await using var ends = pause.Token.Register(timeout.Cancel);
                pipe.Reader.AdvanceTo((await pipe.Reader.ReadAsync(timeout.Token)).Buffer.End);
            }
        }
        finally
        {
            lock (_sessions)
                _sessions.Remove(login.Key);

            await end.CancelAsync();
            await receiving;
        }
    }

    /// <summary>Keeps reading while a statement runs, so that the statement is canceled if its client disconnects.</summary>
    private static async Task ReceiveAsync(Stream stream, PipeWriter pipe, CancellationTokenSource end)
    {
        await stream.CopyToAsync(pipe, end.Token).ConfigureAwait(ConfigureAwaitOptions.SuppressThrowing);
        await end.CancelAsync();
    }

    private void Register(long key, Session session)
    {
        lock (_sessions)
        {
            if (_sessions.Count >= options.MaxConnections)
            {
                throw new PgException(
                    SqlState.TooManyConnections,
                    $"All {options.MaxConnections} connections are in use. Close some, or raise {PostgresOptions.Section}:MaxConnections.");
            }

            _sessions.Add(key, session);
        }
    }

    private void Cancel(long key)
    {
        lock (_sessions)
            _sessions.GetValueOrDefault(key)?.Cancel();
    }
}
