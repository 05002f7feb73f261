using Cluster.Registers.Sessions;

namespace Cluster.Registers;

/// <summary>
/// A session that tracks which version of each register its user has seen. Pass its string form to another process to continue the session
/// there. Thread-safe.
/// </summary>
/// <example><code>
/// var session = new RegisterSession();
/// await cart.WriteAsync(items, ConsistencyLevel.Session(session));
/// response.Headers["X-Session"] = session.ToString();   // the next request may go to another process
/// </code></example>
public sealed class RegisterSession
{
    private SessionToken _token;

    /// <summary>Initializes an empty session.</summary>
    public RegisterSession() => _token = SessionToken.Empty;

    private RegisterSession(SessionToken token) => _token = token;

    internal SessionToken Token => Volatile.Read(ref _token);

    /// <summary>Restores a session from its string form.</summary>
    /// <exception cref="FormatException">The string is not a valid session.</exception>
    public static RegisterSession Parse(string text)
    {
        ArgumentNullException.ThrowIfNull(text);
        return new RegisterSession(SessionToken.Parse(text));
    }

    /// <summary>
    /// Returns the session as a string of letters, digits, hyphens and underscores, about 60 bytes for each register that it has used.
    /// </summary>
    public override string ToString() => Token.ToString();

    internal void Observe(string register, RegisterVersion version)
    {
        while (true)
        {
            var seen = Token;
            if (Interlocked.CompareExchange(ref _token, seen.With(register, version), seen) == seen)
                return;
        }
    }
}
